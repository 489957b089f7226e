import Model
import Platform
import Store
import Testing

@testable import Backups
@testable import ManagerTestSupport
@testable import Planning

struct BackupProgressTests {
    @Test(arguments: [("db.1", ClusterVolume.State.missing), ("removed.1", .present), ("removed.1", .missing)])
    func failureSaysHowToForgetAMissingDirectoryThatNoServiceUses(slot: String, state: ClusterVolume.State) throws {
        var world = try World(seed: 3, nodes: 1)
        try world.add("db")
        let node = try #require(world.snapshot.get(Node.self, "node1"))
        var record = ClusterVolume(NodeVolume(folder: "/srv/db", .directory), on: node, state: state, at: world.now)
        record.slots = [slot]
        try world.commit { [record] in try $0.put(record) }

        let selection = BackupSelection(world.snapshot)
        var progress = BackupProgress(ClusterBackup(id: "backup", at: world.now))
        for group in progress.nextGroups(selection) { progress.fail(group, "it failed") }
        let advice =
            ". No service uses it any more. If its data was moved or is not needed, run 'clusterctl volume rm --node node1 /srv/db'"
        let expected = "/srv/db on node1: it failed" + (slot == "removed.1" && state == .missing ? advice : "")
        #expect(progress.failures(selection).map(\.message) == [expected])
    }
}
