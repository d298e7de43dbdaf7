package dev.mure.compose;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.compose.yaml.ComposeException;
import dev.mure.docker.ImageBuild;
import dev.mure.v1.StackFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BuildKeysTest {
    private final Path directory;

    BuildKeysTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        write("Dockerfile", "");
        write("web/Dockerfile", "");
        write("web/prod.Dockerfile", "");
        write("parts/api/Dockerfile", "");
        write("parts/Dockerfile", "");
    }

    @Test
    void translatesEveryKeyToAnOption() throws IOException {
        write(".env", "TOKEN=hunter2\nVERSION=7");
        write("npmrc", "registry");
        ImageBuild build = onlyBuild("""
                services:
                  web:
                    image: web:1
                    build:
                      context: web
                      dockerfile: prod.Dockerfile
                      target: runtime
                      args: [VERSION, UNSET, MODE=a b]
                      labels: {team: shop}
                      tags: [web:latest]
                      network: host
                      shm_size: 64m
                      cache_from: [web:cache]
                      ssh: [default, key=id_rsa]
                      pull: true
                      no_cache: false
                      extra_hosts: [db=10.0.0.2]
                      ulimits: {nofile: 1024}
                      additional_contexts: {shared: ./parts, base: "docker-image://base:1"}
                      secrets: [npmrc, {source: token, target: github}]
                      platforms: [linux/arm64]
                secrets:
                  npmrc: {file: npmrc}
                  token: {environment: TOKEN}
                """);

        assertThat(build).isEqualTo(new ImageBuild("web:1", path("web"),
                List.of("--file=" + path("web/prod.Dockerfile"), "--target=runtime", "--tag=web:latest",
                        "--network=host", "--shm-size=64M", "--cache-from=web:cache", "--build-arg=VERSION=7",
                        "--build-arg=MODE=a b", "--label=team=shop", "--ssh=default", "--ssh=key=" + path("id_rsa"),
                        "--pull", "--add-host=db:10.0.0.2", "--ulimit=nofile=1024:1024",
                        "--build-context=shared=" + path("parts"), "--build-context=base=docker-image://base:1",
                        "--secret=id=npmrc,src=" + path("npmrc"), "--secret=id=github,env=TOKEN"),
                Map.of(), "", Map.of("TOKEN", "hunter2"), List.of("linux/arm64")));
        assertThat(build.toString()).doesNotContain("hunter2");
    }

    @ParameterizedTest
    @CsvSource({"shop, web, shop_web", "Shop, WebApp, shop_webapp", "shop, a_-b, shop_a-b", "a-b, c__d, a-b_c-d"})
    void namesTheImageAfterTheServiceByDefault(String stack, String key, String image) throws IOException {
        ComposeProject project = load("services: {" + key + ": {build: web}}");
        ComposeProject.StackWithBuilds result = project.stackWithBuilds(stack);

        assertThat(result.builds()).map(ImageBuild::image).containsExactly(image);
        assertThat(result.stack().getServices(0).getSpec().getTask().getContainer().getImage()).isEqualTo(image);
        assertThat(project.warnings()).isEmpty();
    }

    @Test
    void resolvesPathsAgainstTheFileThatNamesThem() throws IOException {
        write("parts/base.yml", "services: {api: {build: api}}");
        write("parts/included.yml", "services: {queue: {build: {target: queue}}}");
        write("later/production.yml", "services: {web: {build: {target: runtime}}}");
        ComposeProject project = load("""
                include: [parts/included.yml]
                services:
                  web: {build: web}
                  api: {extends: {file: parts/base.yml, service: api}}
                  root: {build: {dockerfile_inline: FROM scratch}}
                  remote: {build: "https://example.com/app.git#main"}
                """, "later/production.yml");

        assertThat(project.stackWithBuilds("shop").builds()).map(build -> build.image() + " " + build.context())
                .containsExactlyInAnyOrder("shop_web " + path("web"), "shop_api " + path("parts/api"),
                        "shop_queue " + path("parts"), "shop_root " + directory,
                        "shop_remote https://example.com/app.git#main");
    }

    @Test
    void buildsAnImageOnceAndBeforeTheImagesThatUseIt() throws IOException {
        ComposeProject project = load("""
                services:
                  web: {image: app, build: {context: web, additional_contexts: ["base=service:base"]}}
                  worker: {image: "app:latest", build: {context: web, additional_contexts: ["base=service:base"]}}
                  base: {build: .}
                """);

        List<ImageBuild> builds = project.stackWithBuilds("shop").builds();

        assertThat(builds).map(ImageBuild::image).containsExactly("shop_base", "app");
        assertThat(builds.getLast().serviceContexts()).isEqualTo(Map.of("base", "shop_base"));
    }

    @Test
    void keepsSecretsThatOnlyBuildsUseOutOfTheCluster() throws IOException {
        write("key", "content");
        ComposeProject project = load("""
                services:
                  web: {build: {secrets: [npm, both]}, secrets: [both]}
                secrets: {npm: {file: key}, both: {file: key}}
                """);

        assertThat(project.stackWithBuilds("shop").stack().getSecretsList()).map(StackFile::getName)
                .containsExactly("shop_both");
    }

    @Test
    void usesTheImageAndWarnsIfNothingIsBuilt() throws IOException {
        ComposeProject project = load("services: {web: {image: web:1, build: missing}}");

        assertThat(project.stack("shop").getServices(0).getSpec().getTask().getContainer().getImage())
                .isEqualTo("web:1");
        assertThat(project.warnings())
                .containsExactly("compose.yml:1: services.web.build: has no effect: add --build to build the image");
    }

    @Test
    void anUnknownKeyDoesNotFailADeploymentThatBuildsNothing() throws IOException {
        ComposeProject project = load("services: {web: {image: web, build: {context: web, future: 1}}}");

        assertThat(project.stack("shop").getServicesCount()).isEqualTo(1);
        assertThat(project.warnings()).singleElement().asString().contains("add --build");
    }

    @Test
    void printsAServiceThatHasOnlyBuild() throws IOException {
        ComposeProject project = load("services: {web: {build: {args: [A=1]}}}");
        project.check();

        assertThat(project.config()).contains("context: " + directory, "A: ").doesNotContain("image");
        assertThat(project.warnings()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {build: gone}                                    | web.build: no such directory: gone
            {build: {context: web, dockerfile: gone}}        | web.build.dockerfile: no such file: web/gone
            {build: {dockerfile: a, dockerfile_inline: b}}   | conflicts with dockerfile_inline
            {build: {contxt: web}}                           | did you mean context?
            {build: [web]}                                   | expected one value, not a list
            {build: {secrets: [other]}}                      | "other" is not declared
            {build: {secrets: [cluster]}}                    | a build cannot read a secret from the cluster
            {build: {additional_contexts: [a=gone]}}         | no such directory: gone
            {build: {additional_contexts: [a]}}              | give it a directory, a URL or service:NAME
            {build: {additional_contexts: ["a=service:no"]}} | there is no enabled service "no" with build
            {build: {additional_contexts: ["a=service:web"]}} | is a circular reference
            {build: web, image: api}                         | another service builds "api" differently
            {build: web, image: "api:latest"}                | another service builds "api" differently
            {build: web, image: "a@sha256:0123456789abcdef0123456789abcdef"} | cannot be named by a digest
            {build: web, ports: [http]}                      | web.ports
            """)
    void rejectsAnInvalidBuild(String service, String message) {
        String yaml = "services: {api: {image: api, build: .}, web: " + service
                + "}\nsecrets: {cluster: {external: true}}";

        assertThatThrownBy(() -> load(yaml).stackWithBuilds("shop")).isInstanceOf(ComposeException.class)
                .hasMessageStartingWith("compose.yml:1: services.").hasMessageContaining(message);
    }

    private ImageBuild onlyBuild(String yaml) throws IOException {
        List<ImageBuild> builds = load(yaml).stackWithBuilds("shop").builds();
        assertThat(builds).hasSize(1);
        return builds.getFirst();
    }

    private ComposeProject load(String yaml, String... laterFiles) throws IOException {
        write("compose.yml", yaml);
        List<String> files = Stream.concat(Stream.of("compose.yml"), Stream.of(laterFiles)).toList();
        return ComposeProject.load(
                new ComposeProject.Input(Optional.empty(), files, InputStream.nullInputStream(), Map.of(), directory,
                        List.of(), List.of(), true));
    }

    private String path(String name) {
        return directory.resolve(name).toString();
    }

    private void write(String name, String content) throws IOException {
        Path file = directory.resolve(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, content);
    }
}
