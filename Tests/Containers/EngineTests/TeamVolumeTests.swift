import Access
import ContainerTestSupport
import HTTP
import Images
import Model
import Platform
import TestSupport
import Testing

@testable import Engine

/// A node keeps a team's containers and requests to the volumes with the team's labels.
@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15))) struct TeamVolumeTests {
    /// Runs the body on a node with the volumes `red`, `blue`, `plain` without labels, and red's `bound` with options.
    private func run(_ body: (NodeEngine) async throws -> Void) async throws {
        let folder = try TestFolder()
        defer { folder.remove() }
        let loop = try EventLoop(name: "teams")
        defer { loop.stop() }
        var configuration = NodeEngine.Configuration(
            engineID: "n1", dataDirectory: folder.path + "/data", runDirectory: folder.path + "/run")
        configuration.cgroupParent = "/martlet-test/\(Identifier.random().prefix(8))"
        let node = try await NodeEngine.open(configuration, loop: loop)
        _ = try await node.images.load(archive: TestImage.archive.get())
        for (name, team) in [("red", "red"), ("blue", "blue"), ("plain", nil), ("bound", "red")] {
            var volume = Volume(name: name, createdAt: .zero)
            volume.labels["team"] = team
            if name == "bound" { volume.options = ["type": "none", "o": "bind", "device": folder.path] }
            _ = try await node.containers.containerVolumes.create(volume)
        }
        try await body(node)
        for record in await node.containers.list() { try await node.containers.remove(record.id, force: true) }
    }

    /// Whether a container of the team can be created with the volume, which the image would fill; nil mounts an anonymous one.
    private func mounts(_ name: String?, as team: String, on node: NodeEngine) async -> Bool {
        let id = Identifier.randomHex(bytes: 32)
        var specification = ContainerSpecification(
            id: id, name: id, image: TestImage.tag,
            network: ContainerNetwork(namespacePath: nil, hosts: "", resolverConfiguration: ""))
        specification.command = ["true"]
        specification.volumeOwner = "shop_db.1"
        var use = VolumeUse()
        (use.labels, use.team) = (["team": team], Team(labels: ["team": team]))
        specification.mounts = [ContainerMount(type: "volume", source: name, target: "/bin")]
        specification.mounts[0].volume = use
        do {
            _ = try await node.containers.create(specification)
            return true
        } catch {
            #expect("\(error)".contains("another name"), "\(error)")
            return false
        }
    }

    @Test func containerIsCreatedOnlyWithItsTeamsVolumes() async throws {
        try await run { node in
            for name in ["blue", "plain", "bound", String(repeating: "a", count: 64)] {
                #expect(await !mounts(name, as: "red", on: node), "\(name)")
            }
            #expect(await node.containers.list().isEmpty)
            let blue = try #require(node.containers.volumes.volume("blue"))
            #expect(await node.containers.volumes.size(blue) == 0)
            #expect(await mounts("red", as: "red", on: node))
            #expect(await mounts(nil, as: "red", on: node))
            #expect(await !mounts(nil, as: "blue", on: node))
            #expect(await mounts(nil, as: "red", on: node))
        }
    }

    @Test func onlyOneOfTwoTeamsGetsANewName() async throws {
        try await run { node in
            async let red = mounts("new", as: "red", on: node)
            async let blue = mounts("new", as: "blue", on: node)
            let results = await ["red": red, "blue": blue]
            #expect(results.filter(\.value).map(\.key) == [node.containers.volumes.volume("new")?.labels["team"]])
        }
    }

    @Test func tokenListsAndRemovesOnlyItsVolumes() async throws {
        try await run { node in
            let policy = AccessPolicy(rules: [
                .init(kind: .volume, access: .write, labels: ["team=red"]),
                .init(kind: .volume, access: .read, labels: ["team=blue"]),
            ])
            let router = Router(unchecked: APIRoutes { VolumeRoutes(node: node) { _ in policy }.register(in: &$0) }.all)
            let list = try await router.respond(to: HTTPRequest(.get, "/volumes")).body.collect(upTo: 1 << 20)
            let text = String(decoding: list, as: UTF8.self)
            #expect(["red", "blue", "plain"].map { text.contains(#""Name":"\#($0)""#) } == [true, true, false])
            let calls: [(HTTPMethod, String, HTTPStatus)] = [
                (.get, "plain", .notFound), (.delete, "plain", .notFound), (.delete, "plain?force=1", .noContent),
                (.get, "blue", .ok), (.delete, "blue", .forbidden), (.delete, "red", .noContent),
            ]
            for (method, name, expected) in calls {
                let status: HTTPStatus
                do { status = try await router.respond(to: HTTPRequest(method, "/volumes/\(name)")).status } catch {
                    status = HTTPError(describing: error).status
                }
                #expect(status == expected, "\(method) \(name)")
            }
            #expect(node.containers.volumes.all.map(\.name) == ["blue", "bound", "plain"])
        }
    }
}
