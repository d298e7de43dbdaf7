package dev.mure.manager.replication.raft.random;

import static dev.mure.manager.replication.raft.Reflection.observe;
import static dev.mure.manager.replication.raft.Reflection.read;
import static dev.mure.manager.replication.raft.Reflection.write;

import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.replication.raft.Reflection;
import java.nio.channels.FileChannel;
import java.util.function.UnaryOperator;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.statemachine.StateMachine;
import org.apache.ratis.statemachine.impl.BaseStateMachine;

/** Gives access to one member's server, log and open segment. */
final class RatisInternals {

    private final RaftServer.Division division;
    private final RaftLog log;

    RatisInternals(RaftMember member) {
        division = Reflection.division(member);
        log = division.getRaftLog();
    }

    /** Returns the server, whose monitor guards the term, the vote and the role. */
    RaftServer.Division division() {
        return division;
    }

    /** Returns the log without the listener of {@link Reflection#beforeLogCalls}. */
    RaftLog log() {
        return log;
    }

    /**
     * Lets the decorator replace the channel of the open segment before each flush. The log worker buffers entries until
     * then, and calls its state machine first.
     */
    void decorateSegmentChannel(UnaryOperator<FileChannel> decorator) {
        Object worker = read(log, "fileLogWorker");
        StateMachine stateMachine = (StateMachine) read(worker, "stateMachine");
        StateMachine.DataApi data = observe(StateMachine.DataApi.class, stateMachine.data(), method -> {
            if (method.equals("flush")) {
                Object buffered = read(read(worker, "out"), "out");
                write(buffered, "fileChannel", decorator.apply((FileChannel) read(buffered, "fileChannel")));
            }
        }, _ -> {});
        write(worker, "stateMachine", new BaseStateMachine() {
            @Override
            public DataApi data() {
                return data;
            }

            @Override
            public EventApi event() {
                return stateMachine.event();
            }
        });
    }
}
