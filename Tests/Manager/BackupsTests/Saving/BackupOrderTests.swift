import Model
import Platform
import Store
import Synchronization
import TestSupport
import Testing

@testable import ManagerTestSupport
@testable import Releases

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct BackupOrderTests {
    @Test(arguments: ["node1", "node3"])
    func databaseIsSavedBeforeTheFilesOfItsApplication(databaseNode: String) async throws {
        var cluster = try BackedUpCluster(labels: [Label.backup.name: "false"])
        let spec = try ReleaseCluster.spec(
            "services: {proxy: {image: web, depends_on: [app]}, app: {image: web, depends_on: [db]}, db: {image: web}}")
        try cluster.world.commit { _ = try $0.add(spec, by: ReleaseAuthor(name: nil, tokenID: nil)) }
        let places = [("proxy", "certificates", "node1"), ("app", "files", "node1"), ("db", "tables", databaseNode)]
        for (service, volume, node) in places {
            try cluster.world.deploy(
                "shop_\(service)", volumes: [volume], labels: [StackLabel.name: "shop"], on: "node.hostname==\(node)")
        }
        for (node, own) in Dictionary(grouping: places, by: \.2) {
            try cluster.world.report(own.map { NodeVolume(name: $0.1) }, from: node)
        }
        try await cluster.run()
        let saved = cluster.storage.state.withLock { $0.requests.flatMap(\.items).map(\.name) }
        #expect(saved == ["tables", "files", "certificates"])
    }
}
