<?xml version="1.0" encoding="UTF-8"?>
<!-- Lays the distribution out in target/mure. In Ant, since Maven has no means to put three class paths of three modules
     side by side without making the client depend on managers and agents. Each program has a file for the launcher:
     its jars in order, since the JDK's AOT cache wants them in the same one each time. The file `build` tells the jars of one
     build from those of others: the JDK knows the jars of a cache by their sizes and times alone. So these are always the same here,
     and a build that changes nothing leaves the caches of use. -->
<project name="layout" default="all">
  <macrodef name="lib">
    <attribute name="name" />
    <attribute name="jar" />
    <sequential>
      <loadfile property="@{name}.deps" srcFile="${basedir}/../@{name}/target/classpath.txt" />
      <path id="@{name}.path">
        <pathelement location="@{jar}" />
        <pathelement path="${@{name}.deps}" />
      </path>
      <copy todir="${dist}/lib" flatten="true">
        <path refid="@{name}.path" />
      </copy>
      <pathconvert property="@{name}.jars" refid="@{name}.path" pathsep="${line.separator}">
        <flattenmapper />
      </pathconvert>
      <echo file="${dist}/lib/@{name}.classpath">${@{name}.jars}
</echo>
    </sequential>
  </macrodef>

  <target name="all">
    <property name="dist" location="${project.build.directory}/mure" />
    <mkdir dir="${dist}" />
    <delete includeemptydirs="true">
      <fileset dir="${dist}" excludes="lib/*.aot" />
    </delete>
    <copy todir="${dist}">
      <fileset dir="${basedir}/src/main/dist" />
      <fileset dir="${basedir}/.." includes="LICENSE,README.md,docs/**" />
    </copy>
    <chmod file="${dist}/bin/mure" perm="755" />
    <lib name="manager" jar="${basedir}/../manager/target/mure-manager-${project.version}.jar" />
    <lib name="agent" jar="${basedir}/../agent/target/mure-agent-${project.version}.jar" />
    <lib name="cli" jar="${project.build.directory}/mure-cli-${project.version}.jar" />
    <touch datetime="2000-01-01T00:00:00Z" pattern="yyyy-MM-dd'T'HH:mm:ssX">
      <fileset dir="${dist}/lib" includes="*.jar" />
    </touch>
    <!-- By their times jars are older than any digest. -->
    <checksum algorithm="SHA-256" todir="${project.build.directory}/digests" totalproperty="jars.digest" forceoverwrite="yes">
      <fileset dir="${dist}/lib" includes="*.jar" />
    </checksum>
    <echo file="${dist}/lib/build">${jars.digest}
</echo>
  </target>
</project>
