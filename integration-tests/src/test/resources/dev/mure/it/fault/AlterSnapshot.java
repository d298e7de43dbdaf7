import dev.mure.manager.lifecycle.unlock.StoredKeys;
import dev.mure.manager.replication.raft.disk.SnapshotDirectory;
import dev.mure.manager.replication.raft.disk.SnapshotFile;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.DataDirectory;

// Changes the image of the service "idle" in a stopped manager's snapshot, which stays valid. Runs on the manager's
// class path. Arguments: the data directory, the cluster id, the snapshot, and the new image.
void main(String[] args) throws Exception {
    var keys = new StoredKeys(DataDirectory.open(Path.of(args[0])), new SecureRandom()).open(args[1], Optional.empty());
    Path file = Path.of(args[2]);
    var position = SnapshotDirectory.position(file).orElseThrow();
    ClusterState state = SnapshotFile.read(file, position, keys);
    String serviceId = state.serviceByName("idle").orElseThrow().getId();
    var records = state.records().map(record -> {
        var altered = record.toBuilder();
        if (record.getRevision().getServiceId().equals(serviceId)) {
            altered.getRevisionBuilder().getTaskBuilder().getContainerBuilder().setImage(args[3]);
        }
        return altered.build();
    });
    SnapshotFile.write(file, ClusterState.restore(state.snapshotHeader().build(), records.iterator()), position, keys);
}
