package dev.mure.manager.operations.stack;

import static dev.mure.manager.operations.stack.StackScenario.replicas;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.util.Durations;
import com.google.protobuf.util.Timestamps;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.operations.object.PutImage;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.ClientCertificate;
import dev.mure.v1.Cluster;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Denial;
import dev.mure.v1.DeployScope;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.DeployStackResponse;
import dev.mure.v1.ImageContent;
import dev.mure.v1.ImageOrigin;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.OperatorRole;
import dev.mure.v1.PutImageRequest;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackFile;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;

/** Base class for tests of the stack {@code shop}, which has a deploy certificate. */
abstract class DeployerFixture {

    static final ByteString KEY = ByteString.copyFromUtf8("digest of the key");
    static final DeployScope SCOPE = DeployScope.newBuilder().setStack("shop").setMaxReplicas(4).build();
    static final String ONCE = "an admin must deploy this once";

    final StackScenario shop = new StackScenario().service("web", "web:1");

    @BeforeEach
    void issueCertificate() {
        setCertificates(certificate(Duration.ofDays(30)));
    }

    ClientCertificate.Builder certificate(Duration validity) {
        return ClientCertificate.newBuilder().setKeyDigest(KEY).setName("ci").setDeployScope(SCOPE)
                .setRole(OperatorRole.OPERATOR_ROLE_DEPLOY).setForgetClockMillis(validity.toMillis())
                .setNotAfter(Timestamps.add(shop.state().wallTime(), Durations.fromMillis(validity.toMillis())));
    }

    void setCertificates(ClientCertificate.Builder... certificates) {
        Cluster.Builder cluster = shop.state().cluster().orElseThrow().toBuilder().clearClientCertificates();
        Stream.of(certificates).forEach(cluster::addClientCertificates);
        shop.cluster.commit(Mutation.newBuilder().setPutCluster(cluster));
    }

    DeployStackRequest.Builder request() {
        StackSpec.Builder stack = shop.stackSpec().toBuilder();
        stack.getConfigsBuilderList().forEach(StackFile.Builder::clearData);
        return DeployStackRequest.newBuilder().setStack(stack);
    }

    DeployStackResponse deployFromCi(DeployStackRequest.Builder request) throws RejectedException {
        return shop.decide(new RestrictedDeployment(request.build(), KEY, shop::nextId, "deployer ci").with(Map.of()));
    }

    RolloutState deployFromCi() throws RejectedException {
        deployFromCi(request());
        return shop.runToEnd();
    }

    RolloutState rollBackFromCi() throws RejectedException {
        shop.decide(new RollBackStack("shop", 0, shop::nextId, "deployer ci", Optional.of(SCOPE)));
        return shop.runToEnd();
    }

    void assertDenied(ThrowingCallable call, String... parts) {
        long index = shop.state().index();
        assertThatThrownBy(call).isInstanceOfSatisfying(RejectedException.class,
                rejection -> assertThat(rejection.kind()).as(rejection.getMessage())
                        .isEqualTo(RejectedException.Kind.DENIED))
                .hasMessageContainingAll(parts).hasMessageNotContaining("billing");
        assertThat(shop.state().index()).isEqualTo(index);
    }

    void assertDenied(String image, UnaryOperator<ServiceSpec.Builder> change, String field) {
        shop.service("web", image, change);
        assertDenied(this::deployFromCi, "service shop_web: " + field, ONCE);
        assertThatThrownBy(this::deployFromCi).isInstanceOfSatisfying(RejectedException.class,
                rejection -> assertThat(rejection.denial()).map(Denial::getSubject).contains("service shop_web: "));
    }

    static UnaryOperator<ServiceSpec.Builder> container(Consumer<ContainerSpec.Builder> change) {
        return spec -> {
            change.accept(spec.getTaskBuilder().getContainerBuilder());
            return spec;
        };
    }

    static UnaryOperator<ServiceSpec.Builder> mount(Mount.Type type, String source, int replicas) {
        return spec -> container(c -> c.addMountsBuilder().setType(type).setSource(source).setTarget("/data"))
                .apply(replicas(replicas).apply(spec));
    }

    static UnaryOperator<ServiceSpec.Builder> pushed(char version) {
        return container(container -> container.setPushedImage(digest(version)));
    }

    static String digest(char version) {
        return "sha256:" + String.valueOf(version).repeat(64);
    }

    void push(String name, char version, String... builtFor) throws RejectedException {
        shop.decide(new PutImage(PutImageRequest.newBuilder().setName(name).addNodeIds("n1")
                .setContent(ImageContent.newBuilder().setDigest(digest(version)))
                .setOrigin(ImageOrigin.newBuilder().addAllStacks(List.of(builtFor))).build()));
    }

    void deployOtherStack(String image, UnaryOperator<ServiceSpec.Builder> change) throws RejectedException {
        shop.deploy(false, StackSpec.newBuilder().setName("billing").addServices(StackService.newBuilder()
                .setSpec(change.apply(SpecSamples.redis("billing_api", image).toBuilder()))).build());
        shop.advance(30);
    }
}
