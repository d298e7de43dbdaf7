package dev.mure.manager.operations.stack;

import static dev.mure.manager.operations.stack.StackScenario.job;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_COMPLETED;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.mure.manager.certificates.DomainFixture;
import dev.mure.manager.operations.object.PutFile;
import dev.mure.manager.operations.service.RemoveService;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.RollbackService;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.ServiceDomain;
import dev.mure.spec.domain.DomainText;
import dev.mure.v1.FileKind;
import dev.mure.v1.Label;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackFile;
import dev.mure.v1.StackSpec;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.UpdateConfig.FailureAction;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that rollbacks keep the protections of domains, and that whatever removes one warns and records an event. */
class ProtectionsTest extends DeployerFixture {
    private static final String OPEN = "a.test:1";
    private static final String CLOSED = "a.test:1,allow=10.0.0.0/8";
    private static final String ADMIN = "a.test/admin:1,basic-auth=users";

    @BeforeEach
    void createSecrets() throws RejectedException {
        for (String name : List.of("users", "staff")) {
            shop.decide(new PutFile(name, FileKind.FILE_KIND_SECRET, passwords(name, "ann")));
        }
    }

    private static StackFile passwords(String secret, String user) {
        return StackFile.newBuilder().setName(secret)
                .setData(ByteString.copyFromUtf8(user + ":$2y$05$" + "a".repeat(53))).build();
    }

    private static UnaryOperator<ServiceSpec.Builder> domains(String domains) {
        return spec -> DomainFixture.with(spec.clearEndpoint(), domains.replaceAll("\\S+", "$0,tls=off"));
    }

    private String served() {
        return ServiceDomain.served(shop.state()).stream().map(DomainText::format).sorted()
                .collect(Collectors.joining(" ")).replace(",tls=off", "");
    }

    private List<String> deploy() throws RejectedException {
        List<String> warnings = shop.deploy(true).getWarningsList();
        assertThat(shop.runToEndListening()).isEqualTo(ROLLOUT_STATE_COMPLETED);
        return warnings.stream().filter(warning -> warning.contains("protection")).toList();
    }

    private List<String> deploy(String image, String domains) throws RejectedException {
        shop.service("web", image, domains(domains));
        return deploy();
    }

    private void awaitRollback() {
        assertThat(shop.runToEndListening()).as(shop.view().getMessage()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
    }

    /** Returns the address and the options of each event about a lost protection, over every single transaction. */
    private List<String> lossEvents() {
        return shop.cluster.events().stream().filter(event -> event.getType().equals("domain"))
                .map(event -> event.getAttributesList().stream().map(Label::getValue).collect(Collectors.joining(" ")))
                .toList();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a.test:1                  | a.test:2,allow=::1,compress               | a.test:1,allow=::1
            a.test:1,allow=::2        | a.test:1,allow=::1                        | a.test:1,allow=::2
            a.test:1,allow=::2        | a.test:1,allow=::1,basic-auth=users       | a.test:1,basic-auth=users,allow=::2
            a.test:1                  | a.test:1,basic-auth=users,allow-preflight | a.test:1,basic-auth=users,allow-preflight
            a.test:1                  | a.test:2 a.test/x:2,allow=::1             | a.test/x:1,allow=::1 a.test:1
            a.test:1                  | a.test:1,allow=::1 a.test/x:1             | a.test/x:1 a.test:1,allow=::1
            a.test:1 a.test/x:1       | a.test:1,allow=::1                        | a.test/x:1,allow=::1 a.test:1,allow=::1
            a.test:1,basic-auth=users | a.test/x:1,basic-auth=staff               | a.test/x:1,basic-auth=staff a.test:1,basic-auth=users
            *.a.test:1                | b.a.test:1 b.a.test/x:1,allow=::1         | *.a.test:1 b.a.test/x:1,allow=::1 b.a.test:1
            a.test:1                  | a.test:1 b.test:1,allow=::1               | a.test:1
            """)
    void aRollbackKeepsWhatItsTargetLacks(String first, String second, String expected) throws RejectedException {
        deploy("web:1", first);
        deploy("web:2", second);

        List<String> warnings = shop.rollBack().getWarningsList();

        awaitRollback();
        assertThat(shop.runningImages()).isEqualTo("web=web:1");
        assertThat(served()).isEqualTo(expected);
        assertThat(warnings.isEmpty()).isEqualTo(first.equals(expected));
        assertThat(shop.view().getWarningsList()).isEqualTo(warnings);
        assertThat(lossEvents()).isEmpty();
    }

    @Test
    void aRollbackToADeploymentPrintsTheCommandsThatRemoveThem() throws RejectedException {
        deploy("web:1", OPEN);
        deploy("web:2", CLOSED + ' ' + ADMIN);

        assertThat(shop.rollBackTo(1).getWarningsList()).containsExactly(
                "domain a.test keeps allow=10.0.0.0/8: an admin can remove that with:"
                        + " mure service update --domain-add a.test:1,tls=off,allow=none shop_web",
                "domain a.test/admin keeps basic-auth=users: an admin can remove that with:"
                        + " mure service update --domain-rm a.test/admin shop_web");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anAutomaticRollbackKeepsThePasswordWithItsSecret(boolean secretExisted) throws RejectedException {
        StackSpec.Builder first = shop.service("web", "web:1", domains(OPEN)).stackSpec().toBuilder();
        shop.deploy(false, (secretExisted ? first.addSecrets(passwords("own", "ann")) : first).build());
        shop.runToEndListening();
        StackFile secret = passwords("own", "bob");

        shop.service("web", "crash:2", domains(OPEN + ",basic-auth=own"));
        shop.deploy(false, shop.stackSpec().toBuilder().addSecrets(secret).build());

        awaitRollback();
        assertThat(served()).isEqualTo(OPEN + ",basic-auth=own");
        assertThat(shop.state().objectNamed(KindCase.SECRET, "own").orElseThrow().getSecret().getData())
                .isEqualTo(secret.getData());
        assertThat(shop.view().getWarningsList()).singleElement().asString().contains("keeps basic-auth=own");
    }

    @Test
    void aLabelFollowsItsDomain() throws RejectedException {
        for (String domain : List.of(OPEN, CLOSED)) {
            shop.service("web", "web:1",
                    spec -> spec.addLabels(Label.newBuilder().setKey("mure.domain").setValue(domain + ",tls=off")));
            deploy();
        }

        assertThat(shop.rollBack().getWarningsList()).singleElement().asString()
                .endsWith("--label-add mure.domain=a.test:1,tls=off shop_web");

        awaitRollback();
        assertThat(served()).isEqualTo(CLOSED);
    }

    @ParameterizedTest
    @ValueSource(strings = {CLOSED, ADMIN})
    void aProtectionPassesFromAServiceThatTheRollbackRemoves(String domain) throws RejectedException {
        deploy("web:1", OPEN);
        shop.service("new", "new:1", domains(domain));
        if (domain.equals(CLOSED)) {
            shop.without("web");
        }
        deploy();
        String before = served();

        shop.rollBack();

        awaitRollback();
        assertThat(shop.runningImages()).isEqualTo("web=web:1");
        assertThat(served()).isEqualTo(before);
        assertThat(lossEvents()).isEmpty();
    }

    @Test
    void aProtectionThatIsAddedWhileTheRollbackWaitsStays() throws RejectedException {
        deploy("web:1", OPEN);
        shop.service("web", "web:2", domains(OPEN)).service("report", "job:1", job(), "web").deploy();
        shop.advance(20).rollBack();
        assertThat(shop.advance(5).runningImages()).isEqualTo("report=job:1 web=web:2");

        shop.updateManually("web", domains(CLOSED)).completeJob("report");

        awaitRollback();
        assertThat(served()).isEqualTo(CLOSED);
    }

    @Test
    void aDeployerCanRollBackButNotRemoveOne() throws RejectedException {
        deploy("web:1", OPEN);
        shop.service("web", "web:2", domains(OPEN));
        deployFromCi();
        shop.updateManually("web", domains(CLOSED));

        assertThat(rollBackFromCi()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);

        assertThat(served()).isEqualTo(CLOSED);
        assertDenied("web:2", domains(OPEN), "endpoint.domains");
    }

    @ParameterizedTest
    @ValueSource(strings = {"web:2", "crash:2"})
    void aServicesOwnRollbackKeepsThem(String image) throws RejectedException {
        deploy("web:1", OPEN);
        shop.updateManually("web", spec -> container(c -> c.setImage(image))
                .apply(domains(ADMIN + ' ' + CLOSED).apply(spec))
                .setUpdate(UpdateConfig.newBuilder().setFailureAction(FailureAction.ROLLBACK))).advance(20);

        if (image.equals("web:2")) {
            shop.decide(new RollbackService(RollbackServiceRequest.newBuilder().setService("shop_web").build()));
        }

        assertThat(shop.advance(20).runningImages()).isEqualTo("web=web:1");
        assertThat(served()).isEqualTo(ADMIN + ' ' + CLOSED);
    }

    @ParameterizedTest
    @ValueSource(strings = {"update", "deploy", "rename", "prune", "remove", "remove stack", "roll back"})
    void whateverRemovesOneWarnsAndRecordsAnEvent(String action) throws RejectedException {
        shop.createStandalone("site", "site:1", domains(OPEN));
        deploy();
        deploy("web:1", ADMIN);
        String unprotected = "a.test/admin:1,compress";

        List<String> warnings = switch (action) {
            case "update" -> shop.decide(new UpdateService(ServiceChanges.request(shop.storedService("web"),
                    domains(unprotected).apply(shop.spec("web").toBuilder()).build()).build(), ResolvedImage.NONE))
                    .getWarningsList();
            case "deploy" -> deploy("web:1", unprotected);
            case "rename", "prune" -> {
                shop.without("web").service("new", "new:1", domains(action.equals("rename") ? unprotected : ""));
                yield deploy();
            }
            case "remove" -> shop.decide(new RemoveService("shop_web")).getWarningsList();
            case "remove stack" -> {
                setCertificates();
                yield shop.decide(new RemoveStack("shop", shop::nextId)).getWarningsList();
            }
            default -> shop.rollBack().getWarningsList();
        };

        assertThat(warnings).containsExactly("domain a.test/admin loses its protection and is still served: unless"
                + " that is intended, give it basic-auth=users again");
        assertThat(lossEvents()).containsExactly("a.test /admin basic-auth=users");
    }

    @Test
    void nothingIsLostIfAPathMovesOrANameIsNoLongerServed() throws RejectedException {
        deploy("web:1", ADMIN + ' ' + OPEN + " b.test:1,allow=::1");
        shop.service("zone", "zone:1", domains(ADMIN), "web");

        assertThat(deploy("web:1", OPEN)).isEmpty();
        assertThat(lossEvents()).isEmpty();
    }

    @Test
    void aDeploymentWarnsOnceOfAStrippedPathThatBypassesAProtection() throws RejectedException {
        assertThat(deploy("web:1", CLOSED + " a.test/hook:1,strip-path")).singleElement().asString()
                .startsWith("domain a.test/hook bypasses the protection of a.test,");
    }

    @ParameterizedTest
    @CsvSource({"10.0.0.0/8, 1", "0.0.0.0/0, 1", "10.80.3.0/24, 1", "10.0.0.0/16, 0", "192.168.0.0/16, 0",
        "fd00::/8, 0"})
    void anAllowListThatAdmitsTasksWarnsWhenItIsSet(String range, int warnings) throws RejectedException {
        shop.cluster.createNetwork("front", "10.80.0.0/18");
        shop.service("web", "web:1", domains("a.test:1,allow=" + range));

        assertThat(shop.deploy().getWarningsList()).filteredOn(line -> line.contains("admits containers of any stack"))
                .hasSize(warnings);
        shop.runToEndListening();
        shop.service("web", "web:2", domains("a.test:1,compress,allow=" + range));
        assertThat(shop.deploy().getWarningsList()).noneMatch(line -> line.contains("admits containers"));
    }
}
