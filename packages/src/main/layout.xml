<?xml version="1.0" encoding="UTF-8"?>
<!-- Assembles in target/root the files that a package installs. -->
<project name="layout" default="all">
  <target name="all">
    <property name="home" location="${root}/usr/lib/mure" />
    <property name="distribution" location="${basedir}/../cli/target/mure" />
    <!-- Keeps the AOT caches of the last build, which `mure aot-cache` replaces unless they still fit. -->
    <mkdir dir="${home}" />
    <exec executable="find" failonerror="true">
      <arg value="${root}" />
      <arg line="( ! -type d ! -name *.aot -o -empty ) -delete" />
    </exec>
    <copy todir="${home}" preservelastmodified="true">
      <fileset dir="${distribution}" excludes="lib/*.aot,sources" />
      <fileset dir="${basedir}/src/main" includes="bin/*" />
      <fileset dir="${basedir}/archive/target/for-programs" includes="licenses/**" />
    </copy>
    <chmod dir="${home}/bin" includes="*" perm="755" />

    <!-- A Java runtime with only the modules that Mure uses, so that the host needs no JDK. -->
    <exec executable="${distribution}/bin/mure" outputproperty="jdk" failonerror="true">
      <arg value="java-home" />
    </exec>
    <exec executable="${jdk}/bin/jlink" failonerror="true">
      <arg value="--add-modules" />
      <arg value="java.base,java.logging,java.management,java.naming,java.net.http,java.xml,java.security.jgss,jdk.crypto.ec,jdk.httpserver,jdk.management,jdk.jfr,jdk.net,jdk.unsupported" />
      <!-- Stripping the native libraries too would need binutils. -->
      <arg value="--strip-java-debug-attributes" />
      <!-- Debian's JDK brings 700 MB of native debug symbols. -->
      <arg value="--exclude-files=**.debuginfo" />
      <arg value="--no-header-files" />
      <arg value="--no-man-pages" />
      <arg value="--output" />
      <arg value="${home}/runtime" />
    </exec>
    <!-- A JDK from a system package links to the build machine's CAs, which users' nodes must not trust. Without the
         file, they trust those of their own host. -->
    <exec executable="find" failonerror="true">
      <arg value="${jdk}/lib/security/cacerts" />
      <arg line="-type l -exec rm" />
      <arg value="${home}/runtime/lib/security/cacerts" />
      <arg value=";" />
    </exec>
    <!-- Java searches the class path for each listed security provider that the runtime lacks. That would load all of
         Bouncy Castle before a program's first TLS connection. JdkLDAP is unused, and would follow a gap in the list. -->
    <exec executable="sed" failonerror="true">
      <arg line="-i -E" />
      <arg value="/^security\.provider\.[0-9]+=(XMLDSig|SunPCSC|JdkLDAP|JdkSASL|SunPKCS11)/d" />
      <arg value="${home}/runtime/conf/security/java.security" />
    </exec>
    <!-- The launcher uses this line to name the AOT caches of this exact runtime. -->
    <loadfile property="build.of.jdk" srcFile="${jdk}/release">
      <filterchain>
        <linecontains>
          <contains value="JAVA_RUNTIME_VERSION=" />
        </linecontains>
      </filterchain>
    </loadfile>
    <echo file="${home}/runtime/release" append="true">${build.of.jdk}</echo>

    <!-- Creating the AOT caches takes a minute, so it is done here instead of on every host. -->
    <exec executable="${home}/bin/mure" failonerror="true">
      <arg value="aot-cache" />
      <!-- Warnings fail only packages/release, because a busy host causes them. Appends, as a later build may keep the caches. -->
      <redirector error="${basedir}/target/aot-warnings.log" append="true" alwayslog="true" />
    </exec>
    <fail message="mure aot-cache says above why it made no caches for the packages">
      <condition>
        <not>
          <resourcecount count="3">
            <fileset dir="${home}/lib" includes="*.aot" />
          </resourcecount>
        </not>
      </condition>
    </fail>

    <macrodef name="printed">
      <attribute name="what" />
      <attribute name="file" />
      <sequential>
        <mkdir dir="${root}/usr/share/@{file}/.." />
        <exec executable="${home}/bin/mure" output="${root}/usr/share/@{file}" failonerror="true">
          <arg value="completion" />
          <arg value="@{what}" />
        </exec>
      </sequential>
    </macrodef>
    <printed what="bash" file="bash-completion/completions/mure" />
    <printed what="fish" file="fish/vendor_completions.d/mure.fish" />
    <printed what="zsh" file="zsh/vendor-completions/_mure" />
    <exec executable="${home}/bin/mure" failonerror="true">
      <arg line="reference --man" />
      <arg value="${root}/usr/share/man/man1" />
    </exec>

    <mkdir dir="${root}/usr/share/doc" />

    <copy todir="${root}/usr/lib/systemd/system">
      <fileset dir="${basedir}/src/main/systemd" />
    </copy>
    <copy todir="${root}/usr/lib/sysusers.d">
      <fileset dir="${basedir}/src/main/sysusers" />
    </copy>
    <copy todir="${root}/etc/needrestart/conf.d">
      <fileset dir="${basedir}/src/main/needrestart" />
    </copy>
    <!-- The previous copy is newer than its source, but has the previous version. -->
    <copy todir="${project.build.directory}/deb" overwrite="true">
      <fileset dir="${basedir}/src/main/deb" />
    </copy>
    <replace file="${project.build.directory}/deb/control" token="[[architecture]]" value="${deb.architecture}" />
    <replace file="${project.build.directory}/deb/control" token="[[version]]" value="${package.version}" />
  </target>
</project>
