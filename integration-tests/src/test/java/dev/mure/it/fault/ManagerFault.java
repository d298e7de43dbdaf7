package dev.mure.it.fault;

import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureProcess;
import dev.mure.lab.Network;
import dev.mure.lab.NodeSnapshot;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;

/**
 * Faults that can hit managers at any time. When {@link #inject} returns, the fault is over: all managers run and can
 * reach each other.
 */
public enum ManagerFault {

    LEADER_KILLED {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            killAndRestart(cluster, cluster.awaitLeader());
        }
    },
    FOLLOWER_KILLED {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            killAndRestart(cluster, cluster.follower());
        }
    },
    LEADER_KILLED_FIVE_TIMES {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            for (int i = 0; i < 5; i++) {
                killAndRestart(cluster, cluster.awaitLeader());
            }
        }
    },
    ALL_KILLED {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            cluster.managers().forEach(manager -> manager.process().kill());
            cluster.managers().forEach(manager -> manager.process().start());
        }
    },
    LEADER_STANDS_STILL_FOR_A_SECOND {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            pause(cluster.awaitLeader().process(), Duration.ofSeconds(1));
        }
    },
    LEADER_STANDS_STILL_FOR_FIVE_SECONDS {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            pause(cluster.awaitLeader().process(), Duration.ofSeconds(5));
        }
    },
    LEADER_STANDS_STILL_FOR_FIFTEEN_SECONDS {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            pause(cluster.awaitLeader().process(), Duration.ofSeconds(15));
        }
    },
    FOLLOWER_STANDS_STILL_FOR_FIVE_SECONDS {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            pause(cluster.follower().process(), Duration.ofSeconds(5));
        }
    },
    /** The leader still receives writes on its local socket, and must not acknowledge any. */
    LEADER_CUT_OFF(FaultRequirement.HOSTS) {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            ManagerNode leader = cluster.awaitLeader();
            others(cluster, leader).forEach(other -> network.separate(leader.name(), other.name()));
            hold(FAULT_DURATION);
            network.heal();
        }
    },
    FOLLOWER_CUT_OFF(FaultRequirement.HOSTS) {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            ManagerNode follower = cluster.follower();
            others(cluster, follower).forEach(other -> network.separate(follower.name(), other.name()));
            hold(FAULT_DURATION);
            network.heal();
        }
    },
    /** Long enough that the kernel, left to itself, would retransmit only a minute later. */
    FOLLOWER_CUT_OFF_FOR_A_MINUTE(FaultRequirement.HOSTS) {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            ManagerNode follower = cluster.follower();
            others(cluster, follower).forEach(other -> network.separate(follower.name(), other.name()));
            hold(Duration.ofMinutes(1));
            network.heal();
        }
    },
    /** The third manager reaches both, and must not let leadership flap between them. */
    LEADER_CUT_OFF_FROM_ONE(FaultRequirement.HOSTS) {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            network.separate(cluster.awaitLeader().name(), cluster.follower().name());
            hold(FAULT_DURATION);
            network.heal();
        }
    },
    /** One-way partition: the leader receives packets from the other managers, but its own are dropped. */
    LEADER_UNHEARD(FaultRequirement.HOSTS) {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            ManagerNode leader = cluster.awaitLeader();
            others(cluster, leader).forEach(other -> network.cut(leader.name(), other.name()));
            hold(FAULT_DURATION);
            network.heal();
        }
    },
    /** One-way partition: the leader's packets reach the other managers, but theirs are dropped. */
    LEADER_DEAF(FaultRequirement.HOSTS) {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            ManagerNode leader = cluster.awaitLeader();
            others(cluster, leader).forEach(other -> network.cut(other.name(), leader.name()));
            hold(FAULT_DURATION);
            network.heal();
        }
    },
    /** No manager has a quorum. */
    ALL_SEPARATED(FaultRequirement.HOSTS) {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            List<ManagerNode> managers = cluster.managers();
            for (int i = 0; i < managers.size(); i++) {
                for (int j = 0; j < i; j++) {
                    network.separate(managers.get(i).name(), managers.get(j).name());
                }
            }
            hold(FAULT_DURATION);
            network.heal();
        }
    },
    /** Agents and managers reach each other, but no agent reaches another agent. */
    NODES_SEPARATED(FaultRequirement.HOSTS) {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            List<String> nodes = cluster.agents().stream().map(MureProcess::name).toList();
            for (int i = 0; i < nodes.size(); i++) {
                for (int j = 0; j < i; j++) {
                    network.separate(nodes.get(i), nodes.get(j));
                }
            }
            hold(FAULT_DURATION);
            network.heal();
        }
    },
    /** Each manager loses 10% of its incoming packets. */
    PACKETS_LOST(FaultRequirement.HOSTS, FaultRequirement.LOSS) {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            cluster.managers().forEach(manager -> network.dropPackets(manager.name(), 10));
            hold(FAULT_DURATION);
            network.heal();
        }
    },
    /** The leader loses half of its incoming packets. */
    LEADER_HARD_OF_HEARING(FaultRequirement.HOSTS, FaultRequirement.LOSS) {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            network.dropPackets(cluster.awaitLeader().name(), 50);
            hold(FAULT_DURATION);
            network.heal();
        }
    },
    /** The leader's outgoing packets queue up behind earlier ones. */
    LEADER_ON_A_SLOW_LINK(FaultRequirement.HOSTS, FaultRequirement.THROTTLE) {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            network.throttle(cluster.awaitLeader().name(), 500);
            hold(FAULT_DURATION);
            network.heal();
        }
    },
    PACKETS_DELAYED(FaultRequirement.HOSTS, FaultRequirement.DELAY) {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            cluster.managers().forEach(manager -> network.delay(manager.name(), Duration.ofMillis(50)));
            hold(FAULT_DURATION);
            network.heal();
        }
    },
    /** All of the leader's connections are reset at once, repeatedly, as by a firewall that loses its state. */
    LEADER_CONNECTIONS_RESET(FaultRequirement.HOSTS, FaultRequirement.RESET) {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            String leader = cluster.awaitLeader().name();
            for (int i = 0; i < RESETS; i++) {
                network.resetConnections(leader);
                hold(FAULT_DURATION.dividedBy(RESETS));
            }
        }
    },
    LEADER_DISK_FULL(FaultRequirement.DISKS) {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            FullDiskFault.of(cluster, cluster.awaitLeader()).inject();
        }
    },
    FOLLOWER_DISK_FULL(FaultRequirement.DISKS) {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            FullDiskFault.of(cluster, cluster.follower()).inject();
        }
    },
    LEADER_DISK_HUNG(FaultRequirement.FILE_SYSTEMS) {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            DiskFault.HANG.inject(cluster, cluster.awaitLeader());
        }
    },
    FOLLOWER_DISK_HUNG(FaultRequirement.FILE_SYSTEMS) {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            DiskFault.HANG.inject(cluster, cluster.follower());
        }
    },
    LEADER_DISK_FAILS(FaultRequirement.FILE_SYSTEMS) {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            DiskFault.IO_ERRORS.inject(cluster, cluster.awaitLeader());
        }
    },
    FOLLOWER_DISK_FAILS(FaultRequirement.FILE_SYSTEMS) {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            DiskFault.IO_ERRORS.inject(cluster, cluster.follower());
        }
    },
    ALL_LOSE_POWER(FaultRequirement.FILE_SYSTEMS) {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            DiskFault.cutPower(cluster, cluster.managers());
        }
    },
    LEADER_CLOCK_AN_HOUR_AHEAD(FaultRequirement.CLOCKS) {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            stepClockTemporarily(cluster, cluster.awaitLeader(), Duration.ofHours(1));
        }
    },
    LEADER_CLOCK_A_DAY_BEHIND(FaultRequirement.CLOCKS) {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            stepClockTemporarily(cluster, cluster.awaitLeader(), Duration.ofDays(-1));
        }
    },
    /** By the follower's clock, all certificates have expired, including its own. */
    FOLLOWER_CLOCK_A_YEAR_AHEAD(FaultRequirement.CLOCKS) {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            stepClockTemporarily(cluster, cluster.follower(), Duration.ofDays(365));
        }
    },
    /** The follower restarts with the same command line and joins as a new manager; the old node is removed. */
    FOLLOWER_WIPED {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            LostManagerFault.wipeAndReplace(cluster, cluster.follower());
        }
    },
    /** The follower reports the corruption and exits, and is then replaced. */
    FOLLOWER_LOG_DAMAGED {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            LostManagerFault.corruptLogAndReplace(cluster, cluster.follower());
        }
    },
    /** The follower's machine is put back to a snapshot, and so forgets entries that it has acknowledged. */
    FOLLOWER_RESTORED {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            NodeSnapshot old = cluster.snapshot(followerWithoutAgent(cluster).name());
            hold(FAULT_DURATION);
            cluster.restore(old);
        }
    },
    FOLLOWER_KILLED_WHILE_IT_GETS_A_SNAPSHOT {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            new SnapshotInstallFault(cluster).inject(follower -> follower);
        }
    },
    LEADER_KILLED_WHILE_IT_SENDS_A_SNAPSHOT {
        @Override
        void inject(ClusterHarness cluster, Network network) {
            new SnapshotInstallFault(cluster).inject(_ -> cluster.awaitLeader());
        }
    };

    /** Long enough for several elections. */
    private static final Duration FAULT_DURATION = Duration.ofSeconds(4);
    private static final int RESETS = 3;

    @SuppressWarnings("ImmutableEnumChecker") // Set.of is immutable.
    private final Set<FaultRequirement> requirements;

    ManagerFault(FaultRequirement... requirements) {
        this.requirements = Set.of(requirements);
    }

    /** Returns the host capabilities that this fault requires. */
    public Set<FaultRequirement> requirements() {
        return requirements;
    }

    /**
     * Injects the fault and then ends it.
     *
     * @param network the managers' network; unused unless this is a network fault
     */
    abstract void inject(ClusterHarness cluster, Network network);

    private static void killAndRestart(ClusterHarness cluster, ManagerNode manager) {
        manager.process().kill();
        cluster.awaitLeader();
        manager.process().start();
    }

    /** Restoring a node kills its tasks, which the fault suite expects to keep running. */
    private static ManagerNode followerWithoutAgent(ClusterHarness cluster) {
        return others(cluster, cluster.awaitLeader()).stream()
                .filter(manager -> cluster.agents().stream().noneMatch(agent -> agent.name().equals(manager.name())))
                .findFirst().orElseThrow();
    }

    private static void pause(MureProcess process, Duration duration) {
        process.pause();
        hold(duration);
        process.resume();
    }

    private static void stepClockTemporarily(ClusterHarness cluster, ManagerNode manager, Duration offset) {
        cluster.clock(manager).step(offset);
        hold(FAULT_DURATION);
        cluster.clock(manager).step(Duration.ZERO);
    }

    private static List<ManagerNode> others(ClusterHarness cluster, ManagerNode manager) {
        List<ManagerNode> others = new ArrayList<>(cluster.managers());
        others.remove(manager);
        return others;
    }

    /** Sleeps for the full duration, despite spurious wakeups and interrupts. */
    private static void hold(Duration duration) {
        long deadline = System.nanoTime() + duration.toNanos();
        for (long remaining = duration.toNanos(); remaining > 0; remaining = deadline - System.nanoTime()) {
            LockSupport.parkNanos(remaining);
        }
    }
}
