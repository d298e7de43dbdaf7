package dev.mure.agent.dns;

import static dev.mure.agent.dns.TestNetworks.address;
import static dev.mure.agent.dns.TestNetworks.attachment;
import static dev.mure.agent.dns.TestNetworks.route;
import static dev.mure.agent.dns.TestNetworks.task;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.v1.AttachedContainer;
import dev.mure.v1.AttachedContainers;
import dev.mure.v1.ContainerEndpoint;
import dev.mure.v1.Mesh;
import dev.mure.v1.RouteTarget;
import dev.mure.v1.TaskNameServers;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DnsTableTest {

    private static final String IN_SHOP = "127.64.1.2";
    private static final String IN_SHOP_AND_VAULT = "127.65.1.2";
    private static final String IN_VAULT = "127.65.1.9";

    private final DnsTable table = new TestNetworks()
            .network("shop", "127.64.0.0/18", false)
            .network("vault", "127.65.0.0/18", true)
            .service(route("shop_db", attachment("shop", "127.64.0.5", "db"))
                    .addTargets(task(1, address("shop", "127.64.1.4")))
                    .addTargets(task(2, address("shop", "127.64.2.4"))))
            .service(route("web", attachment("shop", "", "Front"))
                    .addTargets(task(1, address("shop", "127.64.1.5")))
                    .addTargets(task(2, address("shop", "127.64.2.5"))))
            .service(route("keys", attachment("vault", "127.65.0.7", "db"))
                    .addTargets(task(1, address("vault", "127.65.1.7"))))
            .service(route("idle", attachment("shop", "", "front")))
            .service(route("asleep", attachment("shop", "127.64.0.6")))
            .localTask(address("shop", IN_SHOP))
            .localTask("9.9.9.9", address("shop", "127.64.1.77"))
            .localTask(address("shop", "127.64.1.3"), address("vault", IN_SHOP_AND_VAULT))
            .build();

    @ParameterizedTest
    @CsvSource({
        // A service resolves to its virtual IP, or to its tasks with DNSRR.
        "shop_db,            127.64.0.5",
        "db,                 127.64.0.5",
        "DB.,                127.64.0.5",
        "web,                127.64.1.5 127.64.2.5",
        "front,              127.64.1.5 127.64.2.5",
        "tasks.db,           127.64.1.4 127.64.2.4",
        "tasks.shop_db,      127.64.1.4 127.64.2.4",
        "tasks.web,          127.64.1.5 127.64.2.5",
        // A single task.
        "web.2,              127.64.2.5",
        "web.2.t2,           127.64.2.5",
        "shop_db.1,          127.64.1.4",
        // Services without tasks.
        "asleep,             127.64.0.6",
        "tasks.asleep,       ''",
        "idle,               ''",
        // Names that do not exist in this network.
        "web.3,              unknown",
        "x.db,               elsewhere",
        "keys,               elsewhere",
        "example.com,        elsewhere",
        "'',                 elsewhere",
        // Reverse lookups.
        "5.0.64.127.in-addr.arpa,  is shop_db",
        "5.2.64.127.IN-ADDR.ARPA., is web.2.t2",
        "77.2.64.127.in-addr.arpa, unknown",
        "7.0.65.127.in-addr.arpa,  unknown",
        "1.0.90.127.in-addr.arpa,  unknown",
        "8.8.8.8.in-addr.arpa,     elsewhere",
        "999.8.8.8.in-addr.arpa,   elsewhere",
        "64.127.in-addr.arpa,      elsewhere",
    })
    void resolvesNamesForATaskInANetwork(String name, String result) {
        assertThat(resolve(IN_SHOP, name)).isEqualTo(result);
    }

    @ParameterizedTest
    @CsvSource({
        // A task in two networks sees both from either address; the first network's names take precedence.
        "127.65.1.2, keys,        127.65.0.7",
        "127.64.1.3, keys,        127.65.0.7",
        "127.65.1.2, db,          127.64.0.5",
        "127.65.1.2, example.com, elsewhere",
        // A task whose service has its own name servers.
        "127.64.1.77, db,          127.64.0.5",
        "127.64.1.77, example.com, elsewhere9.9.9.9",
        // A task that is a route target, on any node.
        "127.65.1.7, keys,        127.65.0.7",
        // A client that is identified only by its address.
        "127.65.1.9, db,          127.65.0.7",
        "127.65.1.9, web,         unknown",
        "127.65.1.9, example.com, unknown",
        // Clients outside all networks, including a node.
        "127.66.1.1, db,          silence",
        "127.90.0.1, db,          silence",
        "fd00::1,    db,          silence",
    })
    void identifiesTheClientByItsAddress(String client, String name, String result) {
        assertThat(resolve(client, name)).isEqualTo(result);
    }

    @ParameterizedTest
    @CsvSource({
        // A public name comes first.
        "127.64.1.2, web.dev,            elsewhere or 127.64.0.5",
        "127.64.1.2, tasks.WEB.Dev.,     elsewhere or 127.64.1.5",
        "127.64.1.2, web.1.dev,          elsewhere or 127.64.1.5",
        "127.64.1.2, first.dev,          elsewhere or 127.64.1.5",
        "127.64.1.2, plain.dev,          elsewhere or 127.64.3.1",
        "127.64.1.2, other.dev,          elsewhere",
        "127.64.1.2, web.1.com.dev,      elsewhere",
        "127.64.1.2, dev,                elsewhere",
        // A task's full name, as an engine reports it: also for a global service, and if the network's name is taken.
        "127.64.1.2, web.1.t1.dev,       127.64.1.5",
        "127.64.1.2, web.nodeid.t1.dev,  127.64.1.5",
        "127.64.1.2, web.1.t1.dev-dev,   127.64.1.5",
        // No public name ends like this. The network selects the address.
        "127.64.1.2, web.shop_back,      127.65.0.5",
        "127.64.1.2, web.1.t1.shop_back, 127.65.1.5",
        "127.64.1.2, plain.shop_back,    unknown",
        // A network may be named after an outside domain, whose other names stay there.
        "127.67.9.9, keys.my_co.example, 127.67.0.5",
        "127.67.9.9, shop.my_co.example, elsewhere",
        // An alias with a dot is no qualified name.
        "127.64.1.2, api.dev,            127.64.0.5",
        // The caller's stack comes first only in a network where it has that service.
        "127.64.1.2, db.shop_back,       127.65.0.6",
        "127.64.1.2, db.dev,             elsewhere or 127.64.0.7",
        // Other networks stay invisible, and a confined task asks nobody.
        "127.64.9.9, web.shop_back,      elsewhere",
        "127.66.9.9, keys.vault,         127.66.0.5",
        "127.66.9.9, web.dev,            unknown",
        // A task whose agent is down keeps its networks and its stack.
        "127.64.2.2, db,                 127.65.0.6",
    })
    void resolvesANameWithItsNetwork(String client, String name, String result) {
        DnsTable all = new TestNetworks()
                .network("dev", "127.64.0.0/18", false)
                .network("shop_back", "127.65.0.0/18", false)
                .network("vault", "127.66.0.0/18", true)
                .service(route("web", attachment("dev", "127.64.0.5", "api.dev"), attachment("shop_back", "127.65.0.5"))
                        .addTargets(named("first", "dev", "127.64.1.5").toBuilder()
                                .addAddresses(address("shop_back", "127.65.1.5"))))
                .service(route("shop_app", attachment("dev", ""), attachment("shop_back", "")).setStack("shop")
                        .addDisconnected(task(2, address("dev", "127.64.2.2"), address("shop_back", "127.65.2.2"))))
                .service(route("shop_db", attachment("shop_back", "127.65.0.6", "db")).setStack("shop"))
                .service(route("test_db", attachment("dev", "127.64.0.7", "db"),
                        attachment("shop_back", "127.65.0.7", "db")).setStack("test"))
                .network("my_co.example", "127.67.0.0/18", false)
                .service(route("keys", attachment("vault", "127.66.0.5"), attachment("my_co.example", "127.67.0.5")))
                .service(route("").setContainers(
                        AttachedContainers.newBuilder().addContainers(container("plain", "dev", "127.64.3.1"))))
                .localTaskOf("shop_app", 1, address("dev", "127.64.1.2"), address("shop_back", "127.65.1.2"))
                .build();

        assertThat(resolve(all, client, name)).isEqualTo(result);
    }

    @Test
    void aTaskOnAnotherNodeKeepsItsNameServers() {
        DnsTable remote = new TestNetworks().network("shop", "127.64.0.0/18", false)
                .service(route("web", attachment("shop", "127.64.0.5")).addNameServers(
                        TaskNameServers.newBuilder().addServers("192.0.2.53").addTaskAddresses("127.64.2.2")))
                .build();

        assertThat(resolve(remote, "127.64.2.2", "web")).isEqualTo("127.64.0.5");
        assertThat(resolve(remote, "127.64.2.2", "example.com")).isEqualTo("elsewhere192.0.2.53");
        assertThat(resolve(remote, "127.64.2.3", "example.com")).isEqualTo("elsewhere");
    }

    @Test
    void ignoresAllQueriesWithoutNetworks() {
        DnsTable empty = DnsTable.of(Mesh.getDefaultInstance(), List.of(route("web").build()), List.of());
        assertThat(empty.lookUp(IN_VAULT, "web")).isEqualTo(new DnsResult.Drop());
    }

    private String resolve(String client, String name) {
        return resolve(table, client, name);
    }

    private static String resolve(DnsTable table, String client, String name) {
        return switch (table.lookUp(client, name)) {
            case DnsResult.Addresses result -> String.join(" ", result.addresses());
            case DnsResult.Host host -> "is " + host.name();
            case DnsResult.NotFound _ -> "unknown";
            case DnsResult.Forward outside -> "elsewhere" + String.join(",", outside.servers())
                    + outside.fallback().map(found -> " or " + String.join(" ", found.addresses())).orElse("");
            case DnsResult.Drop _ -> "silence";
        };
    }

    @ParameterizedTest
    @CsvSource({
        // From stack prod, whose own network comes after the shared one.
        "127.64.1.2, db,         127.65.0.1",
        "127.64.1.2, tasks.db,   127.65.1.3",
        "127.64.1.2, db.1,       127.65.1.3",
        "127.64.1.2, db.2,       unknown",
        "127.64.1.2, test_db,    127.64.0.2",
        // The stack's own service has no tasks.
        "127.64.1.2, queue,      ''",
        "127.64.1.2, tasks.queue, ''",
        "127.64.1.2, queue.1,    unknown",
        // The stack's own service is in none of the client's networks.
        "127.64.1.2, cache,      ''",
        // The stack has no service of that name.
        "127.64.1.2, mail,       127.64.0.4",
        // From tasks of stack test on other nodes, ready or starting.
        "127.64.2.3, queue,      127.64.2.5",
        "127.64.2.3, db,         127.64.0.2",
        "127.64.2.9, tasks.db,   127.64.2.3 127.64.2.4",
        // From a client that is in no stack.
        "127.64.9.9, queue,      127.64.2.5",
    })
    void resolvesAShortNameToTheServiceInTheClientsStack(String client, String name, String result) {
        DnsTable stacks = new TestNetworks()
                .network("edge", "127.64.0.0/18", false)
                .network("prod_default", "127.65.0.0/18", false)
                .network("prod_far", "127.66.0.0/18", false)
                .service(route("prod_app", attachment("edge", ""), attachment("prod_default", "")).setStack("prod"))
                .service(route("prod_db", attachment("prod_default", "127.65.0.1", "db")).setStack("prod")
                        .addTargets(task(1, address("prod_default", "127.65.1.3"))))
                .service(route("prod_queue", attachment("edge", "", "queue")).setStack("prod"))
                .service(route("prod_cache", attachment("prod_far", "127.66.0.1", "cache")).setStack("prod"))
                .service(route("test_db", attachment("edge", "127.64.0.2", "db")).setStack("test")
                        .addTargets(task(1, address("edge", "127.64.2.3")))
                        .addTargets(task(2, address("edge", "127.64.2.4")))
                        .addStarting(task(3, address("edge", "127.64.2.9"))))
                .service(route("test_queue", attachment("edge", "", "queue")).setStack("test")
                        .addTargets(task(1, address("edge", "127.64.2.5"))))
                .service(route("test_cache", attachment("edge", "127.64.0.3", "cache")).setStack("test"))
                .service(route("test_mail", attachment("edge", "127.64.0.4", "mail")).setStack("test"))
                .localTaskOf("prod_app", 1, address("edge", "127.64.1.2"), address("prod_default", "127.65.1.2"))
                .build();

        assertThat(resolve(stacks, client, name)).isEqualTo(result);
    }

    @ParameterizedTest
    @CsvSource({
        "db.1,       127.64.1.4",
        "db.1.next,  127.64.1.5",
        "db.2,       127.64.2.4",
        "shop_db.2,  127.64.2.4",
        "db,         127.64.1.4",
        "tasks.db,   127.64.1.4",
        "4.2.64.127.in-addr.arpa, is shop_db.2.t2",
    })
    void onlyASlotNameResolvesToAStartingTask(String name, String result) {
        DnsTable members = new TestNetworks()
                .network("shop", "127.64.0.0/18", false)
                .service(route("shop_db", attachment("shop", "", "db"))
                        .addTargets(task(1, address("shop", "127.64.1.4")))
                        .addStarting(task(1, address("shop", "127.64.1.5")).toBuilder().setTaskId("next"))
                        .addStarting(task(2, address("shop", "127.64.2.4"))))
                .build();

        assertThat(resolve(members, IN_SHOP, name)).isEqualTo(result);
    }

    @ParameterizedTest
    @CsvSource({
        // The ready task comes first, then the withdrawn one, then the starting one.
        "127.64.9.9, db.1,        127.64.1.2",
        "127.64.9.9, db1,         127.64.1.2",
        "127.64.9.9, db.2,        127.64.2.1",
        "127.64.9.9, db2,         127.64.2.1",
        "127.64.9.9, db.3,        127.64.3.1",
        "127.64.9.9, db3,         127.64.3.1",
        "127.64.9.9, db.1.old1,   127.64.1.1",
        "127.64.9.9, 1.2.64.127.in-addr.arpa, is shop_db.2.old2",
        // A withdrawn task gets no traffic.
        "127.64.9.9, db,          127.64.1.2",
        "127.64.2.1, tasks.db,    127.64.1.2",
        // A task resolves its own names to itself, and those of others as everybody does.
        "127.64.1.1, db.1,        127.64.1.1",
        "127.64.1.1, db1,         127.64.1.1",
        "127.64.2.2, shop_db.2,   127.64.2.2",
        "127.64.2.2, db2,         127.64.2.2",
        "127.64.2.2, db.2.old2,   127.64.2.1",
        "127.64.2.2, db.1,        127.64.1.2",
        // So does a task that no route has yet.
        "127.64.3.2, db.3,        127.64.3.2",
        // The same slot of another service is not its own.
        "127.64.1.1, web.1,       127.64.5.1",
    })
    void aMemberKeepsItsNamesUntilItHasStopped(String client, String name, String result) {
        DnsTable members = new TestNetworks()
                .network("shop", "127.64.0.0/18", false)
                .service(route("shop_db", attachment("shop", "", "db"))
                        .addWithdrawn(member("old", 1, "127.64.1.1")).addTargets(member("new", 1, "127.64.1.2"))
                        .addWithdrawn(member("old", 2, "127.64.2.1")).addStarting(member("new", 2, "127.64.2.2"))
                        .addWithdrawn(member("old", 3, "127.64.3.1")))
                .service(route("web", attachment("shop", "")).addTargets(task(1, address("shop", "127.64.5.1"))))
                .localTaskOf("shop_db", 3, address("shop", "127.64.3.2"))
                .build();

        assertThat(resolve(members, client, name)).isEqualTo(result);
    }

    private static RouteTarget member(String generation, int slot, String address) {
        return task(slot, address("shop", address)).toBuilder().setTaskId(generation + slot).setHostname("db" + slot)
                .build();
    }

    private static AttachedContainer.Builder container(String name, String network, String address, String... aliases) {
        return AttachedContainer.newBuilder().setName(name).addEndpoints(ContainerEndpoint.newBuilder()
                .setNetworkId(network).setAddress(address).addAllAliases(List.of(aliases)));
    }

    @ParameterizedTest
    @CsvSource({
        "127.64.1.2, plain,       127.64.2.2",
        "127.64.1.2, CACHE,       127.64.2.2 127.64.3.2",
        "127.64.1.2, 2.2.64.127.in-addr.arpa, is plain",
        // A service takes precedence, and other networks are not visible.
        "127.64.1.2, db,          127.64.0.5",
        "127.64.1.2, sealed,      elsewhere",
        // A container sees all of its networks.
        "127.64.3.2, sealed,      127.65.2.2",
        // In an internal network, only a container with another gateway resolves external names.
        "127.65.2.2, example.com, unknown",
        "127.65.2.3, example.com, elsewhere",
    })
    void resolvesPlainContainers(String client, String name, String result) {
        DnsTable all = new TestNetworks()
                .network("shop", "127.64.0.0/18", false)
                .network("vault", "127.65.0.0/18", true)
                .service(route("db", attachment("shop", "127.64.0.5")))
                .service(route("").setContainers(AttachedContainers.newBuilder()
                        .addContainers(container("plain", "shop", "127.64.2.2", "cache", "db"))
                        .addContainers(container("both", "shop", "127.64.3.2", "cache").addEndpoints(
                                ContainerEndpoint.newBuilder().setNetworkId("vault").setAddress("127.65.3.2")))
                        .addContainers(container("sealed", "vault", "127.65.2.2"))
                        .addContainers(container("proxy", "vault", "127.65.2.3").setLocalGateway(true))))
                .build();

        assertThat(resolve(all, client, name)).isEqualTo(result);
    }

    private static RouteTarget named(String hostname, String network, String address) {
        return task(1, address(network, address)).toBuilder().setHostname(hostname).build();
    }

    @ParameterizedTest
    @CsvSource({
        // Ready tasks come before starting ones.
        "127.64.1.1, ETCD1., 127.64.1.1",
        "127.64.1.1, etcd2,  127.64.1.3",
        // Services and containers come first, even a service without tasks.
        "127.64.1.1, idle,   ''",
        "127.64.1.1, plain,  127.64.3.1",
        // A stack's own name never leads to another stack, even if its task is out of reach.
        "127.64.2.1, etcd1,  127.64.2.1",
        "127.64.1.1, etcd3,  unknown",
        "127.64.1.1, keys,   elsewhere",
        "127.64.2.1, etcd2,  127.64.1.3",
        "127.64.3.1, etcd1,  127.64.1.1 127.64.2.1",
        // Other networks are not visible.
        "127.64.1.1, safe,   elsewhere",
    })
    void resolvesHostnamesOfTasks(String client, String name, String result) {
        DnsTable all = new TestNetworks()
                .network("shop", "127.64.0.0/18", false)
                .network("vault", "127.65.0.0/18", true)
                .service(route("test_etcd", attachment("shop", "")).setStack("test")
                        .addTargets(named("etcd1", "shop", "127.64.1.1"))
                        .addStarting(named("etcd1", "shop", "127.64.1.2"))
                        .addStarting(named("etcd2", "shop", "127.64.1.3"))
                        .addDisconnected(named("etcd3", "shop", "127.64.1.4"))
                        .addTargets(named("idle", "shop", "127.64.1.5"))
                        .addTargets(named("plain", "shop", "127.64.1.6")))
                .service(route("test_keys", attachment("vault", "", "keys")).setStack("test")
                        .addTargets(named("safe", "vault", "127.65.1.1")))
                .service(route("live_etcd", attachment("shop", "")).setStack("live")
                        .addTargets(named("etcd1", "shop", "127.64.2.1"))
                        .addTargets(named("etcd3", "shop", "127.64.2.2"))
                        .addTargets(named("keys", "shop", "127.64.2.3")))
                .service(route("idle", attachment("shop", "")))
                .service(route("").setContainers(
                        AttachedContainers.newBuilder().addContainers(container("plain", "shop", "127.64.3.1"))))
                .build();

        assertThat(resolve(all, client, name)).isEqualTo(result);
    }
}
