package dev.mure.manager.replication.raft.workarounds;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Optional;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.Timestamp;

/**
 * Takes the steps with which Ratis starts an election, without waiting for its timer. Ratis has no API for them, so
 * this class uses reflection. Raft is safe whenever these steps are taken. Thread-safe: like Ratis, it changes a
 * division only while holding the division's monitor.
 */
public final class ElectionControl {

    private final RaftServer.Division division;
    private final Object serverState;
    private final Object role;
    private final Method getFollowerState;
    private final Method getLastRpcTime;
    private final Method setLeader;
    private final Method changeToCandidate;

    /** @throws ReflectiveOperationException if this version of Ratis lacks the expected methods */
    public ElectionControl(RaftServer.Division division) throws ReflectiveOperationException {
        this.division = division;
        serverState = method(division.getClass(), "getState").invoke(division);
        role = method(division.getClass(), "getRole").invoke(division);
        getFollowerState = method(role.getClass(), "getFollowerState");
        getLastRpcTime = method(Class.forName("org.apache.ratis.server.impl.FollowerState"), "getLastRpcTime");
        setLeader = method(serverState.getClass(), "setLeader", RaftPeerId.class, Object.class);
        changeToCandidate = method(division.getClass(), "changeToCandidate", boolean.class);
    }

    /**
     * Makes a follower of the given leader leaderless, so that it grants pre-votes, unless it is still processing a
     * request. The leader's next message would undo that.
     */
    public void clearLeader(String peerId) throws ReflectiveOperationException {
        synchronized (division) {
            if (isFollowerWithoutRequests() && RaftPeerId.valueOf(peerId).equals(division.getInfo().getLeaderId())) {
                setLeader.invoke(serverState, null, "the leader's port is closed");
            }
        }
    }

    /**
     * Starts a pre-vote if this member is a leaderless follower that has neither received entries, granted a vote
     * nor lost an election for the given time.
     */
    public void campaignIfIdleFor(Duration minIdleTime) throws ReflectiveOperationException {
        synchronized (division) {
            if (isFollowerWithoutRequests() && division.getInfo().getLeaderId() == null && isIdleFor(minIdleTime)) {
                boolean skipPreVote = false;
                changeToCandidate.invoke(division, skipPreVote);
            }
        }
    }

    /** Like Ratis' timer, leaves a follower alone while it appends entries or installs a snapshot. */
    private boolean isFollowerWithoutRequests() {
        DivisionInfo info = division.getInfo();
        return info.getLifeCycleState() == LifeCycle.State.RUNNING && info.isFollower()
                && info.getRoleInfoProto().getFollowerInfo().getOutstandingOp() == 0;
    }

    /** Ratis' public role information includes this time only while there is a leader. */
    private boolean isIdleFor(Duration time) throws ReflectiveOperationException {
        Optional<?> follower = (Optional<?>) getFollowerState.invoke(role);
        return follower.isPresent()
                && ((Timestamp) getLastRpcTime.invoke(follower.get())).elapsedTimeMs() >= time.toMillis();
    }

    private static Method method(Class<?> type, String name, Class<?>... parameters) throws NoSuchMethodException {
        Method method = type.getDeclaredMethod(name, parameters);
        method.setAccessible(true);
        return method;
    }
}
