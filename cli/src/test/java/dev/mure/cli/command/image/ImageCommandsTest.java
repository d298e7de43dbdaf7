package dev.mure.cli.command.image;

import static dev.mure.cli.command.image.SampleArchive.config;
import static dev.mure.cli.command.image.SampleArchive.digest;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.FakeTime;
import dev.mure.cli.testing.StubHttpManager;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.node.registry.ImageLimits;
import dev.mure.v1.BlobChunk;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.DeployStackResponse;
import dev.mure.v1.GetSwarmStatusResponse;
import dev.mure.v1.ImageOrigin;
import dev.mure.v1.ImageView;
import dev.mure.v1.Label;
import dev.mure.v1.ListImagesResponse;
import dev.mure.v1.ListNodesResponse;
import dev.mure.v1.MissingBlobs;
import dev.mure.v1.NodeView;
import dev.mure.v1.PlanStackRequest;
import dev.mure.v1.PlanStackResponse;
import dev.mure.v1.PutImageRequest;
import dev.mure.v1.PutImageResponse;
import dev.mure.v1.RemoveImageResponse;
import dev.mure.v1.StackChange;
import dev.mure.v1.StackSpec;
import dev.mure.v1.UploadImageRequest;
import dev.mure.v1.UploadImageResponse;
import dev.mure.v1.UploadResult;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the commands against a stub manager, and a {@code docker} script that records its calls. */
@Isolated("another thread's new process could keep a new script open for writing, so that it cannot run")
class ImageCommandsTest extends TestWithManager {
    private static final String APP = "a".repeat(2 * ImageLimits.CHUNK_BYTES);
    private static final String CONFIG = config("linux/amd64", "base", APP);
    private static final String DOCKER_SCRIPT = """
            #!/bin/sh
            cd "$(dirname "$0")"
            echo "$@" >>calls
            case "$*" in
                'build --help') cat help ;;
                build*broken*) echo 'no such file'; exit 1 ;;
                build*unloaded*) touch unloaded ;;
                build*) cat >>input ;;
                'image inspect'*) [ ! -e unloaded ] && echo sha256:built ;;
                'save -- gone:latest') echo 'Error response from daemon: reference does not exist' >&2; exit 1 ;;
                'save -- down:latest') printf 'Cannot connect to the Docker daemon\\nRun docker --help\\n' >&2; exit 1 ;;
                'save -- text:latest') echo text ;;
                save*) cat image.tar ;;
            esac
            """;

    private final Map<String, ByteString> received = new ConcurrentHashMap<>();

    @BeforeEach
    void installDocker() throws IOException {
        Files.setPosixFilePermissions(Files.writeString(directory.resolve("docker"), DOCKER_SCRIPT),
                PosixFilePermissions.fromString("rwx------"));
        Files.createDirectory(directory.resolve("tmp"));
        Files.writeString(directory.resolve("calls"), "");
        Files.writeString(directory.resolve("help"), "Usage:  docker build [OPTIONS] PATH");
        Files.writeString(directory.resolve("Dockerfile"), "FROM scratch");
        SampleArchive.legacy("linux/amd64", "base", APP).writeTo(directory.resolve("image.tar"));
        manager.respond("GetSwarmStatus", GetSwarmStatusResponse.getDefaultInstance())
                .respond("PutImage", PutImageResponse.newBuilder().setName("app:latest").setChanged(true).build())
                .respond("DeployStack", DeployStackResponse.getDefaultInstance());
    }

    @Test
    void pushesOnlyTheMissingBlobsAndThenCommitsTheName() throws IOException {
        stubNodes("x86_64");
        manager.respond("UploadImage", accepting(CONFIG, APP));

        assertThat(run("image", "push", "app")).isEqualTo(new CliRun(ExitCode.OK, """
                app:latest: sending 1 of 2 layers (512.3KiB)
                app:latest: %s is stored on 2 nodes
                Image app:latest is pushed
                """.formatted(digest(CONFIG).substring(7, 19)), ""));
        assertThat(received).isEqualTo(Map.of(digest(CONFIG), ByteString.copyFromUtf8(CONFIG), digest(APP),
                ByteString.copyFromUtf8(APP)));
        PutImageRequest commit = PutImageRequest.parseFrom(manager.bodies("PutImage").getFirst());
        assertThat(commit.getContent().getDigest()).isEqualTo(digest(CONFIG));
        assertThat(commit.getNodeIdsList()).containsExactly("n1", "n2");
        assertThat(directory.resolve("tmp")).isEmptyDirectory();
    }

    @Test
    void compressesLayersUnlessTheManagerIsLocal() throws IOException {
        manager.close();
        manager = StubHttpManager.onTcp().respond("GetSwarmStatus", GetSwarmStatusResponse.getDefaultInstance())
                .respond("PutImage", PutImageResponse.getDefaultInstance()).respond("UploadImage", accepting(APP));
        stubNodes("x86_64");

        assertThat(run("image", "push", "app").exitCode()).isEqualTo(ExitCode.OK);

        ByteString layer = received.getOrDefault(digest(APP), ByteString.EMPTY);
        assertThat(layer.size()).isLessThan(APP.length() / 100);
        assertThat(new GZIPInputStream(layer.newInput())).hasContent(APP);
    }

    @Test
    void startsOverWhenTheManagerDiesDuringTheUpload() {
        stubNodes("x86_64");
        manager.respond("UploadImage", dying()).reject("UploadImage", 503, "unavailable", "no leader")
                .respond("UploadImage", accepting(APP));

        CliRun run = run("image", "push", "--quiet", "app");

        assertThat(run).isEqualTo(new CliRun(ExitCode.OK, digest(CONFIG) + "\n", ""));
        assertThat(received).containsOnlyKeys(digest(APP));
    }

    @Test
    void givesUpWithoutCommittingIfEveryUploadBreaks() {
        stubNodes("x86_64");
        manager.respond("UploadImage", dying());

        CliRun run = run("image", "push", "app");

        assertThat(run.exitCode()).isEqualTo(ExitCode.UNREACHABLE);
        assertThat(run.err()).startsWith("mure: cannot send app:latest: ").contains("nothing was changed")
                .hasLineCount(1);
        assertThat(manager.bodies("PutImage")).isEmpty();
    }

    @Test
    void warnsOfARequestedPlatformThatNoNodeRuns() {
        stubNodes("aarch64");
        manager.respond("UploadImage", accepting());

        assertThat(run("image", "push", "-q", "--platform", "linux/amd64", "app").err())
                .endsWith("which 1 of 1 nodes cannot run: build it for linux/arm64\n");
    }

    @Test
    void pushesThePlatformThatMostNodesRun() throws IOException {
        SampleArchive sample = new SampleArchive();
        sample.index(sample.manifest(config("linux/amd64", "amd"), sample.blob("amd")),
                sample.manifest(config("linux/arm64", "arm"), sample.blob("arm")))
                .writeTo(directory.resolve("image.tar"));
        stubNodes("aarch64", "x86_64", "aarch64");
        manager.respond("UploadImage", accepting());

        assertThat(run("image", "push", "-q", "app")).isEqualTo(new CliRun(ExitCode.OK,
                digest(config("linux/arm64", "arm")) + "\n",
                "mure: app:latest is for linux/arm64, which 1 of 3 nodes cannot run: its tasks go to the others\n"));
        assertThat(run("image", "push", "-q", "--platform", "linux/amd64", "app").out())
                .isEqualTo(digest(config("linux/amd64", "amd")) + "\n");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            x86_64  | gone                       |   1 | docker has no image gone:latest on this host
            x86_64  | down                       |   1 | docker cannot save down:latest: Cannot connect to the Docker daemon
            x86_64  | text                       |   1 | cannot read the output of 'docker save text:latest'
            aarch64 | app                        |   1 | is for linux/amd64, not for linux/arm64: build or pull it with
            x86_64  | --platform linux/s390x app |   1 | with --platform linux/s390x
            x86_64  | --platform arm app         | 125 | a platform such as linux/arm64
            x86_64  | app@sha256:0123            | 125 | needs a name, not a digest
            x86_64  | app                        |   1 | no node has enough free disk space
            """)
    void reportsAFailureInOneLine(String architecture, String arguments, int exitCode, String message) {
        stubNodes(architecture);
        manager.reject("UploadImage", 400, "failed_precondition", "no node has enough free disk space");

        CliRun run = run(("image push " + arguments).split(" "));

        assertThat(run.err()).contains(message).hasLineCount(1);
        assertThat(run.exitCode().number()).isEqualTo(exitCode);
        assertThat(manager.bodies("PutImage")).isEmpty();
        assertThat(directory.resolve("tmp")).isEmptyDirectory();
    }

    @Test
    void rejectsAnImageBeyondTheLimitBeforeItContactsTheNodes() throws IOException {
        ByteString header = SampleArchive.gzip("").substring(0, 10);
        ByteString trailerOfFourGigabytes = ByteString.fromHex("ffffffff");
        SampleArchive sample = new SampleArchive();
        String layer = sample.blob(header.concat(trailerOfFourGigabytes));
        sample.index(sample.manifest(config("linux/amd64", "a", "b", "c"), layer, layer, layer))
                .writeTo(directory.resolve("image.tar"));
        stubNodes("x86_64");

        assertThat(run("image", "push", "app").err())
                .isEqualTo("mure: app:latest has 12GiB, and the limit is 10GiB: make it smaller, or use a registry\n");
    }

    @Test
    void saysWhenDockerIsNotInstalled() {
        assertThat(mure("image", "push", "app").err()).startsWith("mure: docker is not in the PATH").hasLineCount(1);
    }

    @Test
    void listsEachVersion() {
        manager.respond("ListImages", ListImagesResponse.newBuilder()
                .addImages(view("app:1", "new").addServiceNames("web")).addImages(view("app:1", "old"))
                .addImages(view("tool:latest", "tool").addNodeNames("n3")).build());

        assertThat(mure("image", "ls", "--format", "table {{.Name}}\t{{.Platform}}\t{{.Size}}\t{{.Copies}}").out())
                .isEqualTo("""
                        NAME          PLATFORM      SIZE      COPIES
                        app:1         linux/amd64   5MiB      2/3
                        app:1         linux/amd64   5MiB      2/3
                        tool:latest   linux/amd64   5MiB      3/3
                        """);
        assertThat(mure("image", "ls", "-q").out()).isEqualTo("app:1\ntool:latest\n");
        assertThat(mure("image", "ls", "-q", "-f", "node=n3").out()).isEqualTo("tool:latest\n");
        assertThat(mure("image", "ls", "-f", "dangling=false", "--no-trunc", "--format", "{{.Digest}} {{.Services}}")
                .out()).isEqualTo(digest("new") + " web\n");
    }

    @Test
    void removesTheOtherImagesIfOneIsInUse() {
        manager.reject("RemoveImage", 400, "failed_precondition", "app:1 is in use").respond("RemoveImage",
                RemoveImageResponse.newBuilder().setName("tool:latest").build());

        assertThat(mure("image", "rm", "app:1", "tool"))
                .isEqualTo(new CliRun(ExitCode.FAILURE, "tool:latest\n", "mure: app:1 is in use\n"));
    }

    @Test
    void deployPinsEveryServiceThatNamesABuiltImage() throws IOException {
        stubNodes("x86_64");
        manager.respond("PlanStack", PlanStackResponse.getDefaultInstance()).respond("UploadImage", accepting());

        CliRun run = deploy("""
                web: {image: app, build: {dockerfile_inline: FROM base}}
                worker: {image: "app:latest"}
                db: {image: db}
                """);

        assertThat(run.exitCode()).as(run.toString()).isEqualTo(ExitCode.OK);
        assertThat(dockerCalls()).containsExactly(
                "build --tag=app --tag=TEMPORARY --platform=linux/amd64 --file=- " + directory,
                "image inspect --format={{.Id}} TEMPORARY", "image rm --no-prune TEMPORARY", "save -- sha256:built");
        assertThat(directory.resolve("input")).hasContent("FROM base");
        assertThat(pins(DeployStackRequest.parseFrom(manager.bodies("DeployStack").getFirst()).getStack()))
                .containsExactly(digest(CONFIG), digest(CONFIG), "");
    }

    @Test
    void planBuildsButSendsNothing() throws IOException {
        stubNodes("x86_64");
        manager.respond("PlanStack", PlanStackResponse.getDefaultInstance());

        assertThat(deploy("web: {build: .}", "--plan").exitCode()).isEqualTo(ExitCode.OK);

        assertThat(pins(PlanStackRequest.parseFrom(manager.bodies("PlanStack").getLast()).getDeployment().getStack()))
                .containsExactly(digest(CONFIG));
        assertNothingWasSent();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            true                                      | clean
            git checkout -q --detach                  | clean
            echo 2 >web/Dockerfile                    | dirty
            echo 2 >web/new                           | dirty
            echo 2 >web/new; echo new >.gitignore     | clean
            echo 2 >outside                           | clean
            rm -rf .git                               | none
            rm -rf .git; git init -q                  | none
            echo text >.git/index                     | none
            """)
    void recordsTheCommitOfTheBuildContext(String change, String expected) throws IOException {
        assumeTrue(shell("command -v git || true").contains("git"), "needs git");
        String head = shell("mkdir web; echo 1 >web/Dockerfile; git init -q; git add web;"
                + " git -c user.name=Test -c user.email=test@example.com commit -qm First; git rev-parse HEAD");
        shell(change);
        stubNodes("x86_64");
        manager.respond("PlanStack", PlanStackResponse.getDefaultInstance()).respond("UploadImage", accepting());

        deploy("web: {build: web}", "--plan");
        deploy("web: {build: web}");

        ImageOrigin.Builder origin = ImageOrigin.newBuilder().addStacks("shop");
        if (!expected.equals("none")) {
            origin.getCommitBuilder().setId(head).setDirty(expected.equals("dirty"));
        }
        assertThat(PutImageRequest.parseFrom(manager.bodies("PutImage").getFirst()).getOrigin())
                .isEqualTo(origin.build());
        assertThat(PlanStackRequest.parseFrom(manager.bodies("PlanStack").get(1)).getPushes(0).getOrigin())
                .isEqualTo(origin.build());
        assertThat(dockerCalls().getFirst()).as("the commit is no input of the build")
                .isEqualTo("build --tag=shop_web --tag=TEMPORARY --platform=linux/amd64 --file=%1$s/Dockerfile %1$s",
                        directory.resolve("web"));
    }

    @Test
    void aBuildNeedsNoGit() throws IOException {
        stubNodes("x86_64");
        manager.respond("PlanStack", PlanStackResponse.getDefaultInstance()).respond("UploadImage", accepting());
        Files.writeString(directory.resolve("docker"),
                DOCKER_SCRIPT.replace("#!/bin/sh\n", "#!/bin/sh\nPATH='" + System.getenv("PATH") + "'\n"));
        Path file = Files.writeString(directory.resolve("compose.yml"), "services: {web: {build: .}}");

        CliRun run = CliRun.of(Map.of("MURE_HOST", manager.address(), "PATH", directory.toString()), new FakeTime(),
                "stack", "deploy", "--build", "--quiet", "-c", file.toString(), "shop");

        assertThat(run).isEqualTo(new CliRun(ExitCode.OK, "Stack shop is up to date\n", ""));
        assertThat(PutImageRequest.parseFrom(manager.bodies("PutImage").getFirst()).getOrigin())
                .isEqualTo(ImageOrigin.newBuilder().addStacks("shop").build());
    }

    @Test
    void aPlanShowsTheReleaseOfEachServiceThatGetsOne() throws IOException {
        stubNodes("x86_64");
        PlanStackResponse.Builder plan = PlanStackResponse.newBuilder();
        plan.addChangesBuilder().setKind("service").setName("shop_web").setEffect(StackChange.Effect.CREATED)
                .getReleaseBuilder().getAfterBuilder().setDigest("sha256:ab").setMessage("First");
        manager.respond("PlanStack", plan.build());

        assertThat(deploy("web: {build: .}", "--plan", "--quiet", "--message", "First"))
                .isEqualTo(new CliRun(ExitCode.OK, """
                        new        service  shop_web
                                     release: ab "First"
                        """, ""));
        assertThat(PlanStackRequest.parseFrom(manager.bodies("PlanStack").getLast()).getDeployment().getMessage())
                .isEqualTo("First");
    }

    @Test
    void explainsAnExportThatLacksALayer() throws IOException {
        stubNodes("x86_64");
        SampleArchive archive = new SampleArchive();
        archive.index(archive.manifest(CONFIG, SampleArchive.descriptor(digest("base")), archive.blob(APP)))
                .writeTo(directory.resolve("image.tar"));

        assertThat(run("image", "push", "app").err())
                .contains("deploy the image from its registry, or push it from another machine")
                .hasLineCount(1);
    }

    @Test
    void aFailureOfTheLegacyBuilderAdvisesBuildx() throws IOException {
        stubNodes("aarch64");
        manager.respond("PlanStack", PlanStackResponse.getDefaultInstance());

        assertThat(deploy("broken: {build: .}").err())
                .contains("if the error is about the platform or BuildKit, install Docker's buildx plugin");
    }

    @Test
    void aFailedBuildChangesNothing() throws IOException {
        installBuildx();
        stubNodes("x86_64");
        manager.respond("PlanStack", PlanStackResponse.getDefaultInstance());

        CliRun run = deploy("web: {build: .}\nbroken: {build: .}");

        assertThat(run.exitCode()).isEqualTo(ExitCode.FAILURE);
        assertThat(run.err())
                .endsWith("no such file\nmure: the build of shop_broken failed, see above; nothing was changed\n");
        assertNothingWasSent();
    }

    @Test
    void hasBuildxLoadTheResult() throws IOException {
        installBuildx();

        assertThat(deploy("web: {build: .}", "--plan").exitCode()).isEqualTo(ExitCode.OK);

        assertThat(dockerCalls().getFirst()).startsWith("build --load --tag=shop_web ");
    }

    @Test
    void neverDeploysTheEarlierImageOfTheSameName() throws IOException {
        installBuildx();

        CliRun run = deploy("unloaded: {build: .}", "--quiet");

        assertThat(run.exitCode()).isEqualTo(ExitCode.FAILURE);
        assertThat(run.err()).startsWith("mure: shop_unloaded was built, but did not arrive in docker's engine")
                .hasLineCount(1);
        assertNothingWasSent();
    }

    @Test
    void bakesOnlyTheBuildsThatAServiceContextLinks() throws IOException {
        installBuildx();

        CliRun run = deploy("""
                other: {build: .}
                base: {build: {dockerfile_inline: "FROM $${BASE}", no_cache: true, privileged: true}}
                web:
                  build:
                    additional_contexts: {base: "service:base", logo: "docker-image://logo"}
                    pull: true
                    target: runtime
                    args: {MODE: a=b}
                    labels: {team: shop}
                    tags: [web:1]
                    network: host
                    shm_size: 64m
                    cache_from: [web:cache]
                    cache_to: [type=inline]
                    no_cache_filter: [fetch]
                    ssh: [default]
                    extra_hosts: [db=10.0.0.2, "db=::1"]
                    ulimits: {nofile: 1024}
                    entitlements: [device]
                """, "--plan");

        assertThat(run.exitCode()).as(run.toString()).isEqualTo(ExitCode.OK);
        assertThat(dockerCalls()).filteredOn(call -> call.startsWith("build")).satisfiesExactly(
                call -> assertThat(call).isEqualTo("builder bake --file=- --load --allow=security.insecure"
                        + " --allow=network.host --allow=device shop_base shop_web"),
                call -> assertThat(call).startsWith("build --load --tag=shop_other "));
        String file = Files.readString(directory.resolve("input")).replace(directory.toString(), "/src")
                .replaceAll("mure.invalid/build:[^\"]+", "TEMPORARY");
        assertThat(JsonParser.parseString(file)).isEqualTo(JsonParser.parseString("""
                {"target": {
                  "shop_base": {"context": "/src", "dockerfile-inline": "FROM ${\\"$\\"}{BASE}", "no-cache": true,
                    "tags": ["shop_base", "TEMPORARY"], "platforms": ["linux/amd64"],
                    "entitlements": ["security.insecure"]},
                  "shop_web": {"context": "/src", "dockerfile": "/src/Dockerfile", "pull": true, "target": "runtime",
                    "contexts": {"base": "target:shop_base", "logo": "docker-image://logo"},
                    "tags": ["shop_web", "TEMPORARY", "web:1"], "platforms": ["linux/amd64"],
                    "args": {"MODE": "a=b"}, "labels": {"team": "shop"}, "network": "host", "shm-size": "64M",
                    "cache-from": ["web:cache"], "cache-to": ["type=inline"], "no-cache-filter": ["fetch"],
                    "ssh": ["default"], "extra-hosts": {"db": "10.0.0.2,::1"}, "ulimits": ["nofile=1024:1024"],
                    "entitlements": ["device"]}}}
                """));
    }

    @Test
    void aServiceContextNeedsBuildx() throws IOException {
        stubNodes("x86_64");
        manager.respond("PlanStack", PlanStackResponse.getDefaultInstance());

        CliRun run = deploy("base: {build: .}\nweb: {build: {additional_contexts: [base=service:base]}}");

        assertThat(run.err()).contains("install Docker's buildx plugin").hasLineCount(1);
        assertThat(dockerCalls()).isEmpty();
    }

    private void installBuildx() throws IOException {
        Files.writeString(directory.resolve("help"), "Usage:  docker buildx build [OPTIONS] PATH\n      --load");
        stubNodes("x86_64");
        manager.respond("PlanStack", PlanStackResponse.getDefaultInstance());
    }

    @Test
    void buildsNothingForAFileThatIsRejected() throws IOException {
        manager.reject("PlanStack", 400, "failed_precondition", "service shop_web: publish: port 80 is in use");

        assertThat(deploy("web: {build: ., ports: [http]}").err()).contains("services.web.ports");
        assertThat(deploy("web: {build: ., ports: ['80:80']}").err()).contains("web.ports: port 80 is in use");
        assertThat(dockerCalls()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {build: .}                                                             | linux/arm64
            {build: ., deploy: {placement: {constraints: [node.labels.index==1]}}} | linux/amd64
            {build: ., deploy: {placement: {constraints: [node.labels.index==9]}}} | linux/arm64
            {build: {platforms: [linux/s390x, linux/amd64/v2]}}                    | linux/amd64/v2
            {build: {platforms: [linux/arm64]}, platform: linux/amd64}             | linux/amd64
            """)
    void buildsForMostOfTheNodesThatMayRunTheService(String service, String platform) throws IOException {
        stubNodes("aarch64", "x86_64", "aarch64");
        manager.respond("PlanStack", PlanStackResponse.getDefaultInstance());

        deploy("web: " + service, "--plan");

        assertThat(dockerCalls().getFirst()).contains(" --platform=" + platform + " ");
    }

    private CliRun run(String... arguments) {
        return CliRun.of(Map.of("MURE_HOST", manager.address(), "PATH", directory + ":" + System.getenv("PATH"),
                "TMPDIR", directory.resolve("tmp").toString()), new FakeTime(), arguments);
    }

    private CliRun deploy(String services, String... flags) throws IOException {
        Path file = Files.writeString(directory.resolve("compose.yml"), "name: shop\nservices:\n" + services.indent(2));
        return run(Stream.concat(Stream.of("stack", "deploy", "--build", "-c", file.toString()), Stream.of(flags))
                .toArray(String[]::new));
    }

    /** Runs a script in the project, without the user's Git settings, and returns its output. */
    private String shell(String script) throws IOException {
        ProcessBuilder command = new ProcessBuilder("/bin/sh", "-ec", script).directory(directory.toFile())
                .redirectError(Redirect.INHERIT);
        command.environment().keySet().retainAll(List.of("PATH"));
        Process process = command.start();
        String output = new String(process.getInputStream().readAllBytes(), US_ASCII);
        assertThat(process.onExit().join().exitValue()).as(script).isZero();
        return output.strip();
    }

    private List<String> dockerCalls() throws IOException {
        return Files.readAllLines(directory.resolve("calls")).stream().filter(call -> !call.equals("build --help"))
                .map(call -> call.replaceAll("mure.invalid/build:\\S+", "TEMPORARY")).toList();
    }

    private void assertNothingWasSent() {
        assertThat(manager.requests()).map(StubHttpManager.Request::method)
                .doesNotContain("UploadImage", "PutImage", "DeployStack");
    }

    private static List<String> pins(StackSpec stack) {
        return stack.getServicesList().stream()
                .map(service -> service.getSpec().getTask().getContainer().getPushedImage()).toList();
    }

    private void stubNodes(String... architectures) {
        ListNodesResponse.Builder nodes = ListNodesResponse.newBuilder();
        for (int i = 0; i < architectures.length; i++) {
            NodeView.Builder view = nodes.addNodesBuilder();
            view.getNodeBuilder().addLabels(Label.newBuilder().setKey("index").setValue(Integer.toString(i)))
                    .getDescriptionBuilder().setOs("linux").setArchitecture(architectures[i]);
        }
        manager.respond("ListNodes", nodes.build());
    }

    private static ImageView.Builder view(String name, String content) {
        ImageView.Builder view = ImageView.newBuilder().addNodeNames("n1").addNodeNames("n2").setDesiredCopies(3);
        view.getImageBuilder().setName(name).getImageBuilder().getContentBuilder().setDigest(digest(content))
                .setSizeBytes(5 << 20).setPlatform(NodePlatforms.parse("linux/amd64"));
        return view;
    }

    /** Requests the blobs with this content, and confirms the upload once they have arrived. */
    private StubHttpManager.Response accepting(String... missing) {
        return (out, in) -> {
            requestBlobs(out, in, missing);
            for (int complete = 0; complete < missing.length;) {
                BlobChunk chunk = readMessage(in).getBlob();
                received.merge(chunk.getDigest(), chunk.getData(), ByteString::concat);
                complete += chunk.getLast() ? 1 : 0;
            }
            write(out, UploadImageResponse.newBuilder()
                    .setStored(UploadResult.newBuilder().addNodeIds("n1").addNodeIds("n2")).build());
        };
    }

    /** Closes the connection after the first chunk. */
    private static StubHttpManager.Response dying() {
        return (out, in) -> {
            requestBlobs(out, in, APP);
            readMessage(in);
        };
    }

    private static void requestBlobs(OutputStream out, InputStream in, String... contents) throws IOException {
        out.write("HTTP/1.1 101 Switching Protocols\r\nUpgrade: mure-stream\r\n\r\n".getBytes(US_ASCII));
        readMessage(in);
        write(out, UploadImageResponse.newBuilder().setMissing(
                MissingBlobs.newBuilder().addAllDigests(Stream.of(contents).map(SampleArchive::digest).toList()))
                .build());
    }

    private static UploadImageRequest readMessage(InputStream in) throws IOException {
        DataInputStream envelope = new DataInputStream(in);
        envelope.readByte();
        return UploadImageRequest.parseFrom(envelope.readNBytes(envelope.readInt()));
    }

    private static void write(OutputStream out, UploadImageResponse response) throws IOException {
        byte[] message = response.toByteArray();
        out.write(ByteBuffer.allocate(5 + message.length).put((byte) 0).putInt(message.length).put(message).array());
    }
}
