import ContainerTestSupport
import Images
import Model
import Platform
import Testing

@testable import Engine

/// Which containers are database servers, where they keep their files, and whose data they are expected to have.
struct DatabaseServerTests {
    struct Case: Sendable {
        var image = "postgres:17"
        var command: [String] = []
        /// The image's configuration, as JSON.
        var configuration = "{}"
        var mounts: [String]
        var expected: [String]?
    }

    private func server(_ given: Case, service: String = "shop_db") throws -> DatabaseServer? {
        let image = try JSON.decode(ImageConfiguration.Execution.self, from: Array(given.configuration.utf8))
        var container = ContainerSpecification(
            id: "1", name: "\(service).1.task", image: given.image,
            network: ContainerNetwork(namespacePath: nil, hosts: "", resolverConfiguration: ""))
        container.command = given.command
        container.labels["com.docker.swarm.service.name"] = service
        container.usersOwner = "stack shop"
        container.mounts = try given.mounts.map { try MountText.parse($0) }
        let record = ContainerRecord(
            specification: container, image: ContentDigest(of: []),
            arguments: given.command.isEmpty ? image.command ?? [] : given.command, stopSignal: 15, createdAt: .zero)
        return DatabaseServer(record, image: image)
    }

    private static let cases = [
        Case(
            mounts: ["db:/var/lib/postgresql/data", "wal:/var/lib/postgresql/archive", "/srv/x:/dumps"],
            expected: ["db"]),
        Case(
            configuration: #"{"Env":["PGDATA=/var/lib/postgresql/18/docker"]}"#,
            mounts: ["old:/var/lib/postgresql/data", "new:/var/lib/postgresql"], expected: ["new/18/docker"]),
        Case(
            configuration: #"{"Volumes":{"/var/lib/postgresql/data":{},"/var/run/postgresql":{}}}"#,
            mounts: ["outer:/var/lib/postgresql", "inner:/var/lib/postgresql/data", "socket:/var/run/postgresql"],
            expected: ["inner"]),
        Case(
            image: "mysql:8", command: ["--datadir=/srv/files"], mounts: ["/srv//db/:/srv"], expected: ["/srv/db/files"]
        ),
        Case(
            image: "shop-db:1", configuration: #"{"Cmd":["redis-server"]}"#, mounts: ["db:/data"], expected: ["db"]),
        Case(command: ["pg_dump", "-U", "postgres"], mounts: ["db:/var/lib/postgresql/data"]),
        Case(command: ["postgres", "--version"], mounts: ["db:/var/lib/postgresql/data"]),
        Case(mounts: ["db:/var/lib/postgresql/data:ro"]),
        Case(image: "wiki:2", command: ["./wait-for.sh", "postgres", "wiki"], mounts: ["pages:/data"]),
    ]

    @Test(arguments: cases) func dataDirectoriesFollowFromCommandImageAndMounts(given: Case) throws {
        #expect(
            try server(given).map { ($0.directories + $0.otherDirectories).map { $0.name(withPath: true) } }
                == given.expected)
    }

    private func run(_ service: String, on volume: String, after renamed: String? = nil) throws -> DatabaseRun {
        let server = try #require(try server(Case(mounts: ["\(volume):/var/lib/postgresql/data"]), service: service))
        var run = try #require(DatabaseRun(server, at: .zero))
        run.renamedSlot = renamed
        return run
    }

    @Test func onlyAServiceThatHasLeftItsStackPrecedesANewOne() throws {
        var history = DatabaseHistory()
        history.add(try run("shop_db", on: "old"))
        var new = try run("shop_database", on: "new")
        #expect(history.predecessors(of: new, stackServices: ["shop_database"]).map(\.service) == ["shop_db"])
        #expect(history.predecessors(of: new, stackServices: ["shop_database", "shop_db"]).isEmpty)
        #expect(history.predecessors(of: new, stackServices: nil).isEmpty)
        new.scope = "stack other"
        #expect(history.predecessors(of: new, stackServices: ["shop_database"]).isEmpty)
    }

    @Test func truncatedHistoryCountsAsEmpty() throws {
        var history = DatabaseHistory()
        history.add(try run("shop_db", on: "old"))
        let folder = try TestFolder()
        defer { folder.remove() }
        let (file, bytes) = (folder.path + "/databases.json", try JSON.encode(history))
        for length in [0, 1, bytes.count / 2, bytes.count - 1, bytes.count] {
            try Files.write(file, Array(bytes.prefix(length)))
            #expect(try DatabaseHistory(file: file) == (length == bytes.count ? history : DatabaseHistory()))
        }
    }

    @Test func rollbackOfARenameIsComparedWithTheNewName() throws {
        var history = DatabaseHistory()
        history.add(try run("shop_db", on: "old"))
        history.add(try run("shop_database", on: "new", after: "shop_db.1"))
        history.add(try run("shop_database", on: "new"))
        let last = try #require(
            history.predecessors(of: try run("shop_db", on: "old"), stackServices: ["shop_db"]).first)
        #expect(last.service == "shop_database" && last.left.map(\.source) == ["old"])
        let third = try run("shop_reports", on: "reports")
        #expect(history.predecessors(of: third, stackServices: ["shop_database", "shop_reports"]).isEmpty)
    }
}
