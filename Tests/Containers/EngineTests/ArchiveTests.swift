import Access
import ContainerTestSupport
import Foundation
import Glibc
import HTTP
import Images
import Platform
import TestSupport
import Testing

@testable import Engine

/// `docker cp`, `diff` and `export` with real containers, by the Engine API.
@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15)))
struct ArchiveTests {
    private struct Site {
        let node: TestNode
        let router: Router

        func call(
            _ method: HTTPMethod, _ id: String, _ rest: String, _ query: [(String, String?)], _ body: [UInt8] = []
        )
            async throws -> HTTPResponse
        {
            try await router.respond(
                to: HTTPRequest(method, "/containers/\(id)/\(rest)", query: query, body: HTTPBody(body)))
        }

        /// The members of what `GET archive` gives, as tar lists them.
        func members(_ id: String, _ path: String) async throws -> [String] {
            try await Self.list(call(.get, id, "archive", [("path", path)]))
        }

        static func list(_ response: HTTPResponse) async throws -> [String] {
            let file = FileManager.default.temporaryDirectory.path + "/\(Identifier.random()).tar"
            defer { unlink(file) }
            try Files.write(file, try await response.body.collect(upTo: 64 << 20))
            let tar = Process()
            tar.executableURL = URL(fileURLWithPath: "/bin/tar")
            tar.arguments = ["tf", file]
            let output = Pipe()
            tar.standardOutput = output
            try tar.run()
            let text = String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
            tar.waitUntilExit()
            #expect(tar.terminationStatus == 0)
            return text.split(separator: "\n").map(String.init)
        }

        func status(_ id: String, _ path: String) async throws -> [String: Any] {
            let header = try await call(.head, id, "archive", [("path", path)]).headers["X-Docker-Container-Path-Stat"]
            let bytes = try #require(header.flatMap { Data(base64Encoded: $0) })
            return try #require(try JSONSerialization.jsonObject(with: bytes) as? [String: Any])
        }
    }

    private func open() async throws -> Site {
        let node = try await TestNode.open(try TestFolder())
        // Only its networks are taken: none of these containers has one.
        let folder = try TestFolder()
        defer { folder.remove() }
        let configuration = NodeEngine.Configuration(
            engineID: "n1", dataDirectory: folder.path + "/data", runDirectory: folder.path + "/run")
        let other = try await NodeEngine.open(configuration, loop: node.loop)
        let engine = NodeEngine(
            configuration: configuration, images: node.images, registries: other.registries, containers: node.engine,
            resolver: other.resolver, networks: other.networks)
        let routes = APIRoutes { routes in
            ContainerRoutes(node: engine).register(in: &routes)
        }
        let router = Router(unchecked: routes.all)
        return Site(node: node, router: router)
    }

    private static let script = """
        mkdir -p /d/sub /real; echo a >/d/a.txt; echo b >/d/sub/b; ln -s /d /ld; ln -s sub/b /d/lb; ln /d/a.txt /d/hard; \
        ln -s ../../../../etc /up; ln -s /real /var/rr; echo x >/real/x; rm /etc/group; echo v >/vol/v; echo ready
        """

    @Test(
        "scenarios.md, Containers and exec: cp resolves links inside the container's root, running and stopped",
        arguments: [true, false])
    func paths(isRunning: Bool) async throws {
        let site = try await open()
        var specification = site.node.specification(Self.script + (isRunning ? "; sleep 1000" : ""))
        specification.mounts = [try MountText.parse("named:/vol")]
        let id = try await site.node.run(specification)
        try await eventually { try await !site.node.output(id).isEmpty }
        if !isRunning { _ = try await site.node.engine.wait(id) }

        // As dockerd 20.10 answers.
        let directory = ["a.txt", "hard", "lb", "sub/", "sub/b"]
        #expect(try await site.members(id, "/d") == ["d/"] + directory.map { "d/" + $0 })
        #expect(try await site.members(id, "/ld/") == ["ld/"] + directory.map { "ld/" + $0 })
        #expect(try await site.members(id, "/ld/.") == ["./"] + directory.map { "./" + $0 })
        #expect(try await site.members(id, "/ld") == ["ld"])
        #expect(try await site.members(id, "/up/passwd") == ["passwd"])
        #expect(try await site.members(id, "/var/rr/") == ["rr/", "rr/x"])
        #expect(try await site.members(id, "/vol") == ["vol/", "vol/v"])
        #expect(try await site.members(id, "/d/../d/sub") == ["sub/", "sub/b"])

        let link = try await site.status(id, "/d/lb")
        #expect(link["linkTarget"] as? String == "/d/sub/b")
        #expect(link["mode"] as? Int == 134_218_239)
        #expect(try await site.status(id, "/")["name"] as? String == "/")
        #expect(try await site.status(id, "/ld/")["mode"] as? Int == 2_147_484_141)

        let missing = await #expect(throws: HTTPError.self) { _ = try await site.members(id, "/nope") }
        #expect(missing?.status == .notFound)
        #expect(missing?.message == "Could not find the file /nope in container \(id)")
        await #expect(throws: HTTPError.self) { _ = try await site.members(id, "") }
        #expect(try Mounts.below(site.node.engine.paths(id).root).isEmpty)
        await site.node.close()
    }

    @Test("files go into a container and its volumes, running and stopped; links lead to no file of the host")
    func unpacking() async throws {
        let site = try await open()
        var specification = site.node.specification("ln -s /etc /link; echo ready; sleep 1000")
        specification.mounts = [try MountText.parse("named:/vol"), try MountText.parse("other:/ro:ro")]
        let id = try await site.node.run(specification)
        try await eventually { try await !site.node.output(id).isEmpty }
        var tar = TarBuilder()
        tar.add("./", type: "5", mode: 0o700, owner: 7)
        tar.add("new/", type: "5", mode: 0o750, owner: 7)
        tar.add("new/file", content: Array("text".utf8), mode: 0o640, owner: 7)
        for path in ["/vol", "/link"] {
            #expect(try await site.call(.put, id, "archive", [("path", path)], tar.finished).status == .ok)
        }
        #expect(try await site.members(id, "/etc/new") == ["new/", "new/file"])
        #expect(!Files.exists("/etc/new"))
        try await site.node.engine.stop(id, grace: .zero)
        #expect(try await site.members(id, "/vol") == ["vol/", "vol/new/", "vol/new/file"])
        #expect(try await site.call(.put, id, "archive", [("path", "/tmp")], tar.finished).status == .ok)
        #expect(try await site.members(id, "/tmp/new/file") == ["file"])
        var status = stat()
        #expect(lstat(site.node.engine.volumes.local.data("named") + "/new/file", &status) == 0)
        #expect(status.st_uid == 7 && status.st_mode & 0o7777 == 0o640)
        #expect(lstat(site.node.engine.volumes.local.data("named"), &status) == 0)
        #expect(status.st_uid == 0 && status.st_mode & 0o7777 != 0o700, "the target keeps its owner and mode")

        for (path, query, message) in [
            ("/nope", "", "Could not find the file"), ("/etc/passwd", "", "extraction point is not a directory"),
            ("/ro", "", "marked read-only"), ("/vol/new", "noOverwriteDirNonDir", "cannot overwrite"),
        ] {
            var bad = TarBuilder()
            bad.add("file/", type: "5")
            let error = await #expect(throws: (any Error).self) {
                _ = try await site.call(.put, id, "archive", [("path", path), (query, "true")], bad.finished)
            }
            #expect("\(error.map { "\($0)" } ?? "")".contains(message))
        }
        await site.node.close()
    }

    @Test("files go where a link leads if that can be written to, whatever holds the link; running and stopped")
    func readOnlyRoot() async throws {
        let site = try await open()
        var specification = site.node.specification("sleep 1000")
        specification.isRootReadOnly = true
        specification.mounts = [try MountText.parse("named:/vol")]
        let id = try await site.node.engine.create(specification).id
        let volume = site.node.engine.volumes.local.data("named")
        #expect(symlink("/vol", site.node.engine.paths(id).root + "/in") == 0)
        #expect(symlink("/etc", volume + "/out") == 0)
        for name in ["stopped", "running"] {
            if name == "running" { try await site.node.engine.start(id) }
            var tar = TarBuilder()
            tar.add(name, text: "x")
            #expect(try await site.call(.put, id, "archive", [("path", "/in")], tar.finished).status == .ok)
            #expect(Files.exists("\(volume)/\(name)"))
            for path in ["/vol/out", "/etc", "/"] {
                let error = await #expect(throws: HTTPError.self) {
                    _ = try await site.call(.put, id, "archive", [("path", path)], tar.finished)
                }
                #expect(error?.message == "container rootfs is marked read-only")
            }
        }
        await site.node.close()
    }

    @Test("hostile and damaged archives are refused")
    func hostile() async throws {
        let site = try await open()
        let id = try await site.node.engine.create(site.node.specification("true")).id
        var upwards = TarBuilder()
        upwards.add("../../escaped", text: "x")
        var device = TarBuilder()
        device.add("null", type: "3")
        var link = TarBuilder()
        link.add("hard", type: "1", link: "../../../etc/passwd")
        for bytes in [
            upwards.finished, device.finished, link.finished, Array("garbage".utf8),
            Array(upwards.finished.prefix(700)),
        ] {
            await #expect(throws: (any Error).self) {
                _ = try await site.call(.put, id, "archive", [("path", "/tmp")], bytes)
            }
        }
        #expect(try await site.members(id, "/tmp") == ["tmp/"])
        await site.node.close()
    }

    @Test("diff and export of a container that has ended")
    func changes() async throws {
        let site = try await open()
        let id = try await site.node.run(site.node.specification("mkdir /vol; " + Self.script))
        _ = try await site.node.engine.wait(id)
        let response = try await site.call(.get, id, "changes", [])
        let found = try await response.decode([[String: Either]].self).map {
            "\($0["Kind"]?.text ?? "") \($0["Path"]?.text ?? "")"
        }
        #expect(
            found == [
                "1 /d", "1 /d/a.txt", "1 /d/hard", "1 /d/lb", "1 /d/sub", "1 /d/sub/b", "0 /etc", "2 /etc/group",
                "1 /ld",
                "1 /real", "1 /real/x", "1 /up", "0 /var", "1 /var/rr", "1 /vol", "1 /vol/v",
            ])
        let members = try await Site.list(site.call(.get, id, "export", []))
        #expect(members.contains("d/sub/b") && members.contains("etc/passwd") && !members.contains("etc/group"))
        await site.node.close()
    }

    /// A text or a number.
    private struct Either: Decodable {
        var text: String
        init(from decoder: any Decoder) throws {
            let container = try decoder.singleValueContainer()
            text = try (try? container.decode(String.self)) ?? String(container.decode(Int.self))
        }
    }
}
