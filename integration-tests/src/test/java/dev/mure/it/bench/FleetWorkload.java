package dev.mure.it.bench;

import dev.mure.client.MureClient;
import dev.mure.it.Specs;
import dev.mure.v1.CreateNetworkRequest;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.Domain;
import dev.mure.v1.Network;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** The 200 services of the fleet benchmark. The first has 1,000 tasks, and is updated; the others share the rest. */
enum FleetWorkload {

    /** Services without a network. */
    PLAIN,
    /** Services that share one network. */
    ONE_NETWORK,
    /** Stacks of four services with a default network each. The first service of each stack has a domain. */
    STACKS;

    static final int UPDATED_TASKS = 1_000;
    private static final int SERVICES = 200;
    private static final int SERVICES_PER_STACK = 4;
    private static final int PARALLELISM = 20;
    private static final int CLIENTS = 4;
    /** The port of Redis, which runs in the stacks on real engines. */
    private static final int TARGET_PORT = 6379;
    private static final String SHARED_NETWORK = "shared";

    static String serviceName(int number) {
        return stackName(number) + "_service-" + number;
    }

    private static String stackName(int serviceNumber) {
        return "app-" + serviceNumber / SERVICES_PER_STACK;
    }

    /** Creates the services, without waiting for their tasks. */
    void deploy(MureClient client, int tasks, boolean published) {
        if (this == ONE_NETWORK) {
            var _ = client.control().createNetwork(CreateNetworkRequest.newBuilder().setName(SHARED_NETWORK)
                    .setNetwork(Network.newBuilder().setSubnet("10.128.0.0/12")).build());
        }
        List<ServiceSpec> specs = specs(tasks, published);
        // Sequential requests would measure their own latency rather than the tasks.
        try (ExecutorService clients = Executors.newFixedThreadPool(CLIENTS)) {
            List<CompletableFuture<Void>> created = new ArrayList<>();
            for (int i = 0; i < SERVICES; i += SERVICES_PER_STACK) {
                String stack = stackName(i);
                List<ServiceSpec> members = specs.subList(i, i + SERVICES_PER_STACK);
                created.add(CompletableFuture.runAsync(() -> create(client, stack, members), clients));
            }
            created.forEach(CompletableFuture::join);
        }
    }

    private static List<ServiceSpec> specs(int tasks, boolean published) {
        ServiceSpec.Builder updated = Specs.service(serviceName(0), "web:1", UPDATED_TASKS).toBuilder();
        updated.getUpdateBuilder().getParallelismBuilder().setCount(PARALLELISM);
        if (published) {
            updated.getEndpointBuilder().addPortsBuilder().setTargetPort(80);
        }
        List<ServiceSpec> specs = new ArrayList<>(List.of(updated.build()));
        for (int i = 0; i < SERVICES - 1; i++) {
            specs.add(Specs.service(serviceName(i + 1), "other:1", (tasks - UPDATED_TASKS + i) / (SERVICES - 1)));
        }
        return specs;
    }

    private void create(MureClient client, String stack, List<ServiceSpec> members) {
        switch (this) {
            case PLAIN -> members.forEach(client::create);
            case ONE_NETWORK -> members.forEach(spec -> client.create(attached(spec, SHARED_NETWORK)));
            case STACKS -> deployStack(client, stack, members);
        }
    }

    /** Deploys a stack with a default network, and a domain for its first service. */
    static void deployStack(MureClient client, String name, List<ServiceSpec> members) {
        String network = name + "_default";
        StackSpec.Builder stack = StackSpec.newBuilder().setName(name);
        stack.addNetworksBuilder().setName(network).setNetwork(Network.getDefaultInstance());
        members.forEach(spec -> stack.addServicesBuilder().setSpec(attached(spec, network)));
        stack.getServicesBuilder(0).getSpecBuilder().getEndpointBuilder().addDomainsBuilder()
                .setName(name + ".localhost").setTarget(TARGET_PORT).setTls(Domain.Tls.INTERNAL);
        var _ = client.control().deployStack(DeployStackRequest.newBuilder().setStack(stack).build());
    }

    private static ServiceSpec attached(ServiceSpec spec, String network) {
        ServiceSpec.Builder attached = spec.toBuilder();
        attached.getTaskBuilder().addNetworksBuilder().setTarget(network)
                .addAliases(spec.getName().substring(spec.getName().indexOf('_') + 1));
        return attached.build();
    }
}
