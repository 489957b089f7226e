import Access
import ContainerTestSupport
import DockerAPI
import Foundation
import HTTP
import Images
import Platform
import TestSupport
import Testing

@testable import Engine

@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15)))
struct RoutesTests {
    private func withRoutes(_ body: (NodeEngine, Router) async throws -> Void) async throws {
        let folder = try TestFolder()
        defer { folder.remove() }
        let loop = try EventLoop(name: "routes")
        defer { loop.stop() }
        var configuration = NodeEngine.Configuration(
            engineID: "n1", dataDirectory: folder.path + "/data", runDirectory: folder.path + "/run")
        configuration.cgroupParent = "/martlet-test/\(Identifier.random().prefix(8))"
        let node = try await NodeEngine.open(configuration, loop: loop)
        let routes = APIRoutes { routes in
            ContainerRoutes(node: node).register(in: &routes)
            ImageRoutes(node: node) { _ in nil }.register(in: &routes)
        }
        let router = Router(unchecked: routes.all)
        try await body(node, router)
        for record in await node.containers.list() { try await node.containers.remove(record.id, force: true) }
    }

    private func json(_ router: Router, _ request: HTTPRequest) async throws -> Any {
        let response = try await router.respond(to: request)
        return try JSONSerialization.jsonObject(with: Data(try await response.body.collect(upTo: 1 << 20)))
    }

    @Test("images: load, list, inspect, tag, remove, import")
    func images() async throws {
        try await withRoutes { node, router in
            let archive = try Files.read(TestImage.archive.get(), limit: 64 << 20)
            let loaded = try await router.respond(to: HTTPRequest(.post, "/v1.41/images/load", body: HTTPBody(archive)))
            let text = String(decoding: try await loaded.body.collect(upTo: 4096), as: UTF8.self)
            #expect(text == "{\"stream\":\"Loaded image: \(TestImage.tag)\\n\"}\r\n")
            // As Docker: the answer has begun when the archive is read.
            let damaged = try await router.respond(
                to: HTTPRequest(.post, "/images/load", body: HTTPBody(Array(archive.prefix(1_000)))))
            let problem = String(decoding: try await damaged.body.collect(upTo: 4096), as: UTF8.self)
            #expect(
                damaged.status == .ok && problem.hasPrefix("{\"error\":\"") && problem.contains("\"errorDetail\":{"))
            let list = try #require(try await json(router, HTTPRequest(.get, "/images/json")) as? [[String: Any]])
            #expect(list.count == 1)
            #expect(list[0]["RepoTags"] as? [String] == [TestImage.tag])
            #expect((list[0]["Size"] as? Int ?? 0) > 1_000_000)
            let tagged = try await router.respond(
                to: HTTPRequest(.post, "/images/martlet/test:1/tag?repo=other/name&tag=9"))
            #expect(tagged.status == .created)
            let details = try await json(router, HTTPRequest(.get, "/v1.47/images/other/name:9/json")) as? [String: Any]
            #expect((details?["RepoTags"] as? [String])?.sorted() == [TestImage.tag, "other/name:9"])
            #expect((details?["RootFS"] as? [String: Any])?["Type"] as? String == "layers")
            #expect(details?["ContainerConfig"] is [String: Any])
            let filtered = try await json(
                router, HTTPRequest(.get, "/images/json", query: [("filters", "{\"reference\":{\"nothing\":true}}")]))
            #expect((filtered as? [Any])?.isEmpty == true)
            let removed = try await json(router, HTTPRequest(.delete, "/images/other/name:9"))
            #expect(removed as? [[String: String]] == [["Untagged": "other/name:9"]])
            var tar = TarBuilder()
            tar.add("bin/sh", text: "x")
            let imported = try await json(
                router,
                HTTPRequest(
                    .post, "/images/create",
                    query: [("fromSrc", "-"), ("repo", "mine")],
                    body: HTTPBody(tar.finished)))
            #expect((imported as? [String: String])?["status"]?.hasPrefix("sha256:") == true)
            let error = await #expect(throws: ImageError.self) {
                _ = try await router.respond(to: HTTPRequest(.get, "/images/no/such/json"))
            }
            #expect(error?.httpError.status == .notFound)
            #expect(error?.message == "No such image: no/such")
        }
    }

    /// A container of that name that does nothing once it is started.
    private func makeSleeper(on node: NodeEngine, _ script: String = "") async throws -> String {
        _ = try await node.images.load(archive: TestImage.archive.get())
        var specification = ContainerSpecification(
            id: Identifier.randomHex(bytes: 32), name: "sleeper", image: TestImage.tag,
            network: ContainerNetwork(namespacePath: nil, hosts: "", resolverConfiguration: ""))
        specification.entrypoint = ["/bin/sh", "-c", script + "while :; do sleep 0.2; done"]
        return try await node.containers.create(specification).id
    }

    @Test("a command that nobody is connected to can write as much as it wants")
    func detachedCommand() async throws {
        try await withRoutes { node, router in
            try await node.containers.start(try await makeSleeper(on: node))
            // As docker-py asks for it.
            let wish = #"{"AttachStdout":true,"AttachStderr":true,"Cmd":["sh","-c","yes | head -c 1000000; exit 5"]}"#
            let made = try await json(
                router, HTTPRequest(.post, "/containers/sleeper/exec", body: HTTPBody(Array(wish.utf8))))
            let id = try #require((made as? [String: Any])?["Id"] as? String)
            let started = try await router.respond(
                to: HTTPRequest(.post, "/exec/\(id)/start", body: HTTPBody(Array(#"{"Detach":true}"#.utf8))))
            #expect(started.status == .ok)
            try await eventually {
                let details = try await json(router, HTTPRequest(.get, "/exec/\(id)/json")) as? [String: Any]
                return details?["ExitCode"] as? Int == 5
            }
        }
    }

    @Test("docker stop --signal")
    func signalOfAStop() async throws {
        try await withRoutes { node, router in
            let id = try await makeSleeper(on: node, "trap 'exit 9' INT; : >/ready; ")
            try await node.containers.start(id)
            try await eventually { Files.exists(node.containers.paths(id).root + "/ready") }
            let stopped = try await router.respond(
                to: HTTPRequest(.post, "/containers/sleeper/stop?signal=SIGINT&t=300"))
            #expect(stopped.status == .noContent)
            #expect(try await node.containers.record(id).exit?.code == 9)
        }
    }

    @Test("what a client has asked for is done to its end, also when it leaves; a second start is none")
    func aClientThatLeaves() async throws {
        try await withRoutes { node, router in
            let id = try await makeSleeper(on: node)
            // Two clients at the same time: the later one hears that it runs already.
            async let first = router.respond(to: HTTPRequest(.post, "/containers/sleeper/start")).status
            async let second = router.respond(to: HTTPRequest(.post, "/containers/sleeper/start")).status
            let statuses = try await [first, second]
            #expect(Set(statuses) == [.noContent, .notModified])
            let request = Task {
                while !Task.isCancelled { await Task.yield() }
                return try await router.respond(to: HTTPRequest(.post, "/containers/sleeper/pause")).status
            }
            request.cancel()
            #expect(try await request.value == .noContent)
            #expect(try await node.containers.record(id).state == .paused)
            let refusal = await #expect(throws: EngineError.self) {
                _ = try await router.respond(to: HTTPRequest(.post, "/containers/sleeper/start"))
            }
            #expect(refusal?.message == "cannot start a paused container, try unpause instead")
            try await node.containers.unpause(id)
            #expect(try await node.containers.record(id).state == .running)
        }
    }

    @Test("containers: list, inspect, logs, stop, remove")
    func containers() async throws {
        try await withRoutes { node, router in
            _ = try await node.images.load(archive: TestImage.archive.get())
            var specification = ContainerSpecification(
                id: Identifier.randomHex(bytes: 32), name: "talker", image: TestImage.tag,
                network: ContainerNetwork(namespacePath: nil, hosts: "", resolverConfiguration: ""))
            specification.entrypoint = ["/bin/sh", "-c", "echo out; echo err >&2; sleep 600"]
            specification.labels = ["role": "talker"]
            _ = try await node.containers.create(specification)
            try await node.containers.start(specification.id)

            let list = try #require(try await json(router, HTTPRequest(.get, "/containers/json")) as? [[String: Any]])
            #expect(list.count == 1)
            #expect(list[0]["Names"] as? [String] == ["/talker"])
            #expect(list[0]["State"] as? String == "running")
            #expect((list[0]["Status"] as? String)?.hasPrefix("Up ") == true)
            // With those of the image.
            #expect((list[0]["Labels"] as? [String: String])?["role"] == "talker")
            let id = try #require(list[0]["Id"] as? String)
            let byLabel = try await json(
                router,
                HTTPRequest(
                    .get, "/containers/json", query: [("filters", "{\"label\":[\"role=db\"]}")]
                ))
            #expect((byLabel as? [Any])?.isEmpty == true)

            let details =
                try await json(router, HTTPRequest(.get, "/containers/\(id.prefix(12))/json")) as? [String: Any]
            let state = details?["State"] as? [String: Any]
            #expect(state?["Running"] as? Bool == true)
            #expect((state?["Pid"] as? Int ?? 0) > 1)

            try await eventually {
                let response = try await router.respond(
                    to: HTTPRequest(.get, "/v1.47/containers/talker/logs?stdout=1&stderr=1&tail=all"))
                #expect(response.headers["Content-Type"] == RawStreamFrame.contentType)
                let bytes = try await response.body.collect(upTo: 4096)
                let output = [1, 0, 0, 0, 0, 0, 0, 4] + Array("out\n".utf8)
                let errors = [2, 0, 0, 0, 0, 0, 0, 4] + Array("err\n".utf8)
                // Which of the two streams conmon reads first is chance.
                return bytes == output + errors || bytes == errors + output
            }
            let older = try await router.respond(
                to: HTTPRequest(.get, "/v1.41/containers/\(id)/logs?stdout=1&timestamps=1&tail=1"))
            #expect(older.headers["Content-Type"] == RawStreamFrame.rawContentType)

            // What ends is followed to its end.
            let followed = try await router.respond(to: HTTPRequest(.get, "/containers/\(id)/logs?stdout=1&follow=1"))
            async let all = followed.body.collect(upTo: 4096)
            let stopped = try await router.respond(to: HTTPRequest(.post, "/containers/\(id)/stop?t=0"))
            #expect(stopped.status == .noContent)
            #expect(try await all == [1, 0, 0, 0, 0, 0, 0, 4] + Array("out\n".utf8))
            let ended = try #require(
                try await json(router, HTTPRequest(.get, "/containers/json?all=1")) as? [[String: Any]])
            #expect((ended.first?["Status"] as? String)?.hasPrefix("Exited (137) ") == true)
            let removed = try await router.respond(to: HTTPRequest(.delete, "/containers/\(id)"))
            #expect(removed.status == .noContent)
            #expect(await node.containers.list().isEmpty)
        }
    }

    private func post(_ router: Router, _ path: String, _ body: String = "") async throws -> HTTPResponse {
        try await router.respond(
            to: HTTPRequest(.post, path, headers: ["Content-Type": "application/json"], body: HTTPBody(body)))
    }

    @Test func whoHasKilledAContainerCanRemoveItAtOnce() async throws {
        try await withRoutes { node, router in
            _ = try await node.images.load(archive: TestImage.archive.get())
            for isPaused in [false, true] {
                _ = try await post(
                    router, "/containers/create?name=box",
                    #"{"Image":"\#(TestImage.tag)","Cmd":["sleep","1000"],"HostConfig":{"NetworkMode":"none"}}"#)
                _ = try await post(router, "/containers/box/start")
                if isPaused { _ = try await post(router, "/containers/box/pause") }
                #expect(try await post(router, "/containers/box/kill").status == .noContent)
                let removed = try await router.respond(to: HTTPRequest(.delete, "/containers/box"))
                #expect(removed.status == .noContent)
            }
        }
    }

    @Test("inspect tells of a start that failed, and of commands that run in the container")
    func failedStartsAndOpenExecs() async throws {
        try await withRoutes { node, router in
            _ = try await node.images.load(archive: TestImage.archive.get())
            for (command, code, reason) in [
                ("nosuchcmd", 127, ErrorReason.programNotFound), ("/etc", 126, .programNotExecutable),
            ] {
                let name = "c\(code)"
                _ = try await post(
                    router, "/containers/create?name=\(name)",
                    #"{"Image":"\#(TestImage.tag)","Cmd":["\#(command)"],"HostConfig":{"NetworkMode":"none"}}"#)
                let failed = await #expect(throws: EngineError.self) {
                    _ = try await post(router, "/containers/\(name)/start")
                }
                #expect(failed?.reason == reason)
                let details = try await json(router, HTTPRequest(.get, "/containers/\(name)/json")) as? [String: Any]
                let state = details?["State"] as? [String: Any]
                #expect(state?["Status"] as? String == "created")
                #expect(state?["ExitCode"] as? Int == code)
                #expect((state?["Error"] as? String)?.isEmpty == false)
                #expect(details?["ExecIDs"] is NSNull)
                // Who follows the output need not wait for another start.
                let logs = try await router.respond(
                    to: HTTPRequest(.get, "/containers/\(name)/logs?stdout=1&follow=1"))
                #expect(try await logs.body.collect(upTo: 4096).isEmpty)
            }
            let linked = await #expect(throws: EngineError.self) {
                _ = try await post(
                    router, "/containers/create",
                    #"{"Image":"\#(TestImage.tag)","Cmd":["sh"],"HostConfig":{"Links":["nosuch:db"]}}"#)
            }
            #expect(linked?.httpError.status == .badRequest)
            _ = try await post(
                router, "/containers/create?name=runs",
                #"{"Image":"\#(TestImage.tag)","Cmd":["sleep","1000"],"HostConfig":{"NetworkMode":"none"}}"#)
            #expect(try await post(router, "/containers/runs/start").status == .noContent)
            let made = try await post(router, "/containers/runs/exec", #"{"Cmd":["true"]}"#)
            let id = try JSONSerialization.jsonObject(with: Data(try await made.body.collect(upTo: 4096)))
            let details = try await json(router, HTTPRequest(.get, "/containers/runs/json")) as? [String: Any]
            #expect(details?["ExecIDs"] as? [String] == [(id as? [String: String])?["Id"] ?? ""])
            let named = { (pattern: String) in
                let filters = #"{"name":["\#(pattern)"]}"#
                let list = try await json(
                    router, HTTPRequest(.get, "/containers/json", query: [("all", "1"), ("filters", filters)]))
                return (list as? [[String: Any]] ?? []).compactMap { ($0["Names"] as? [String])?.first }.sorted()
            }
            #expect(try await named("^/?c12") == ["/c126", "/c127"])
            #expect(try await named("^runs$") == ["/runs"])
            #expect(try await named("^run$") == [])
        }
    }

    @Test(
        "instants of log requests",
        arguments: [
            ("1700000000", 1_700_000_000, 0), ("1700000000.5", 1_700_000_000, 500_000_000),
            ("2023-11-14T22:13:20Z", 1_700_000_000, 0),
        ] as [(String, Int64, Int32)])
    func logTimes(_ text: String, _ seconds: Int64, _ nanoseconds: Int32) {
        #expect(LogTime.parse(text) == Timestamp(seconds: seconds, nanoseconds: nanoseconds))
        for bad in ["", "0", "x", "1.x", "99999999999999999999"] { #expect(LogTime.parse(bad) == nil) }
    }
}
