<?xml version="1.0" encoding="UTF-8"?>
<!-- Zips the distribution without the AOT caches, which are specific to the build host's JDK. -->
<project name="layout" default="all">
  <target name="all">
    <property name="zip" location="${project.build.outputDirectory}/mure-programs.zip" />
    <!-- The jars have fixed modification times, so Ant would consider an existing zip up to date. -->
    <delete file="${zip}" />
    <zip destfile="${zip}" compress="false" modificationtime="2000-01-01T00:00:00">
      <fileset dir="${basedir}/../../cli/target/mure" includes="LICENSE,bin/mure,lib/*" excludes="lib/*.aot*" />
    </zip>
  </target>
</project>
