<?xml version="1.0" encoding="UTF-8"?>
<!-- Packs the distribution, without the AOT caches, which fit this machine's JDK alone. -->
<project name="layout" default="all">
  <target name="all">
    <property name="zip" location="${project.build.outputDirectory}/mure-programs.zip" />
    <!-- The jars always have the same time, so it would pass for up to date. -->
    <delete file="${zip}" />
    <zip destfile="${zip}" compress="false" modificationtime="2000-01-01T00:00:00">
      <fileset dir="${basedir}/../../cli/target/mure" includes="LICENSE,bin/mure,lib/*" excludes="lib/*.aot*" />
    </zip>
  </target>
</project>
