<?xml version="1.0" encoding="UTF-8"?>
<!-- Assembles the distribution in target/mure. Uses Ant, because Maven cannot lay out the class paths of three modules
     side by side without making the CLI depend on the manager and the agent.
     
     Each program has a file that lists its jars for the launcher, because the JDK's AOT cache requires the same class
     path order on every run.
     
     The file `build` identifies the jars of this build, because the JDK validates a cache only by the sizes and
     modification times of its jars. The times are fixed here, so a build that changes nothing keeps the caches
     valid. They must be the build's output timestamp, which the .deb, the .rpm and the archives give every file:
     otherwise the JVM rejects the packaged caches. -->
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
      <fileset dir="${basedir}/.." includes="LICENSE,README.md,CHANGELOG.md,CONTRIBUTING.md,SECURITY.md,docs/**" />
    </copy>
    <chmod file="${dist}/bin/mure" perm="755" />
    <lib name="manager" jar="${basedir}/../manager/target/mure-manager-${project.version}.jar" />
    <lib name="agent" jar="${basedir}/../agent/target/mure-agent-${project.version}.jar" />
    <lib name="cli" jar="${project.build.directory}/mure-cli-${project.version}.jar" />
    <!-- The version and the commit are not in a jar, where every commit would invalidate the caches. -->
    <exec executable="sh" output="${dist}/lib/version" logError="true" failonerror="true">
      <arg file="${basedir}/src/main/assembly/version.sh" />
      <arg file="${basedir}/.." />
      <arg value="${project.version}" />
    </exec>
    <!-- Empty if the sources are no Git checkout. -->
    <exec executable="git" output="${dist}/lib/commit" errorproperty="git.error" failifexecutionfails="false">
      <arg value="--git-dir=${basedir}/../.git" />
      <arg line="log -1 --no-show-signature --abbrev=8" />
      <arg value="--format=%h (%cs)" />
    </exec>
    <touch datetime="${project.build.outputTimestamp}" pattern="yyyy-MM-dd'T'HH:mm:ssX">
      <fileset dir="${dist}/lib" includes="*.jar" />
    </touch>
    <!-- Forces new digests: the fixed modification times make the jars look older than any existing digest. -->
    <checksum algorithm="SHA-256" todir="${project.build.directory}/digests" totalproperty="jars.digest" forceoverwrite="yes">
      <fileset dir="${dist}/lib" includes="*.jar" />
    </checksum>
    <echo file="${dist}/lib/build">${jars.digest}
</echo>
  </target>
</project>
