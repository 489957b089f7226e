import Access
import ContainerTestSupport
import HTTP
import Images
import Platform
import TestSupport
import Testing

@testable import Engine

/// The node's routes with a caller that may not reach the node.
@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15))) struct ReachTests {
    private struct Site {
        let node: NodeEngine
        let routes: [APIRoute]

        /// The status of a call such as `POST /build`.
        func status(_ call: String, _ body: String = "", isLimited: Bool = true) async -> HTTPStatus {
            let (method, target) = call.cut(byte: " ")
            var request = HTTPRequest(HTTPMethod(String(method)), String(target ?? ""), body: HTTPBody(body))
            if isLimited { request.headers[ReachLimit.field] = "token ci lacks admin permission on container" }
            do { return try await Router(unchecked: routes).respond(to: request).status } catch {
                return HTTPError(describing: error).status
            }
        }

        func create(_ name: String = "", _ settings: String, isLimited: Bool = true) async -> HTTPStatus {
            let body = #"{"Image":"\#(TestImage.tag)","Cmd":["sleep","1000"],"HostConfig":{\#(settings)}}"#
            return await status("POST /containers/create?name=\(name)", body, isLimited: isLimited)
        }
    }

    /// Creates the container `plain`, and the container `agent` and the volume `bound`, which both show a folder of the node.
    private func run(_ body: (Site) async throws -> Void) async throws {
        let folder = try TestFolder()
        defer { folder.remove() }
        let loop = try EventLoop(name: "reach")
        defer { loop.stop() }
        var configuration = NodeEngine.Configuration(
            engineID: "n1", dataDirectory: folder.path + "/data", runDirectory: folder.path + "/run")
        configuration.cgroupParent = "/martlet-test/\(Identifier.random().prefix(8))"
        let node = try await NodeEngine.open(configuration, loop: loop)
        _ = try await node.images.load(archive: TestImage.archive.get())
        let routes = APIRoutes { routes in
            ContainerRoutes(node: node).register(in: &routes)
            ImageRoutes(node: node) { _ in nil }.register(in: &routes)
            VolumeRoutes(node: node) { _ in nil }.register(in: &routes)
        }
        let site = Site(node: node, routes: routes.all)
        let shared = folder.path + "/shared"
        try Files.createDirectories(shared)
        let bind = #""NetworkMode":"none","Binds":["\#(shared):/host"]"#
        #expect(await site.create("agent", bind, isLimited: false) == .created)
        #expect(await site.create("plain", #""NetworkMode":"none","Binds":["data:/data"]"#) == .created)
        let volume = #"{"Name":"bound","DriverOpts":{"type":"none","o":"bind","device":"\#(shared)"}}"#
        #expect(await site.status("POST /volumes/create", volume, isLimited: false) == .created)
        try await body(site)
        for record in await node.containers.list() { try await node.containers.remove(record.id, force: true) }
    }

    @Test func containerIsJudgedAsItWillRun() async throws {
        try await run { site in
            #expect(await site.create("onhost", #""NetworkMode":"host""#, isLimited: false) == .created)
            #expect(await site.create("beside", #""NetworkMode":"container:onhost""#, isLimited: false) == .created)
            let reaching = [
                #""Binds":["/:/host"]"#, #""Privileged":true"#, #""privileged":true"#, #""CapAdd":["SYS_ADMIN"]"#,
                #""NetworkMode":"host""#, #""PidMode":"host""#,
                #""Mounts":[{"Type":"bind","Source":"/etc","Target":"/e"}]"#, #""VolumesFrom":["agent:ro"]"#,
                #""Binds":["bound:/h"]"#, #""NetworkMode":"container:onhost""#, #""NetworkMode":"container:beside""#,
                #""NetworkMode":"container:agent""#, #""NetworkMode":"container:later""#,
                #""LogConfig":{"Type":"syslog","Config":{"syslog-address":"unix:///run/none.sock"}}"#,
            ]
            for settings in reaching { #expect(await site.create("", settings) == .forbidden, "\(settings)") }
            #expect(await site.node.containers.list().count == 4)
            let harmless = [
                #""Binds":["data:/data"],"CapAdd":null,"Privileged":false,"Devices":[]"#,
                #""CapDrop":["ALL"],"CapAdd":["NET_BIND_SERVICE"],"SecurityOpt":["no-new-privileges"]"#,
                #""VolumesFrom":["plain"]"#, #""NetworkMode":"container:plain""#,
            ]
            for settings in harmless { #expect(await site.create("", settings) == .created, "\(settings)") }
        }
    }

    /// A route that is added with `reach: .possible` needs a case here.
    @Test func everyRouteThatCanReachTheNodeChecksTheLimit() async throws {
        try await run { site in
            for name in ["agent", "plain"] {
                #expect(await site.status("POST /containers/\(name)/start") == .noContent)
            }
            let agent = try await site.node.containers.find("agent").id
            let exec = try await site.node.containers.createExec(
                ExecSpecification(["true"]), in: agent, keys: nil, size: nil)
            let refused: [(pattern: String, call: String, body: String)] = [
                (
                    "/containers/create", "POST /containers/create",
                    #"{"Image":"\#(TestImage.tag)","Cmd":["true"],"HostConfig":{"PidMode":"host"}}"#
                ),
                ("/containers/{id}/exec", "POST /containers/agent/exec", #"{"Cmd":["true"]}"#),
                ("/containers/{id}/exec", "POST /containers/plain/exec", #"{"Cmd":["true"],"Privileged":true}"#),
                ("/exec/{exec}/start", "POST /exec/\(exec.id)/start", #"{"Detach":true}"#),
                ("/containers/{id}/attach", "POST /containers/agent/attach", ""),
                ("/containers/{id}/attach/ws", "GET /containers/agent/attach/ws", ""),
                ("/containers/{id}/archive", "GET /containers/agent/archive?path=/host", ""),
                ("/containers/{id}/archive", "HEAD /containers/agent/archive?path=/host", ""),
                ("/containers/{id}/archive", "PUT /containers/agent/archive?path=/host", ""),
                ("/containers/{id}/files", "GET /containers/agent/files?path=/host", ""),
                ("/containers/{id}/forward/{port}", "POST /containers/agent/forward/80", ""),
                ("/containers/{id}/top", "POST /containers/agent/top?ps_args=axeww", ""),
                ("/containers/{id}/trial", "POST /containers/agent/trial?host=127.0.0.1", ""),
                ("/containers/{id}/rename", "POST /containers/agent/rename?name=other", ""),
                ("/containers/{id}/update", "POST /containers/plain/update", #"{"CpuRealtimeRuntime":1000}"#),
                (
                    "/volumes/create", "POST /volumes/create",
                    #"{"Name":"vv","DriverOpts":{"type":"tmpfs","device":"x"}}"#
                ),
            ]
            for (_, call, body) in refused { #expect(await site.status(call, body) == .forbidden, "\(call)") }
            let reaching = site.routes.filter { $0.rights(HTTPRequest($0.method, "/")).reach == .possible }
            #expect(Set(reaching.map(\.pattern)) == Set(refused.map(\.pattern)))
            #expect(await site.status("POST /containers/plain/exec", #"{"Cmd":["true"]}"#) == .created)
            #expect(await site.status("HEAD /containers/plain/archive?path=/data") == .ok)
            #expect(await site.status("POST /containers/plain/top?ps_args=axeww") == .ok)
            #expect(await site.status("POST /containers/plain/top?ps_args=--no-such-option") == .badRequest)
            #expect(
                await site.status("GET /containers/plain/top?ps_args=--no-such-option") == .ok, "GET ignores options")
            #expect(await site.status("POST /containers/plain/update", #"{"CpuShares":512}"#) == .ok)
            #expect(await site.status("POST /volumes/create", #"{"Name":"other"}"#) == .created)
            #expect(
                await site.status("POST /containers/agent/exec", #"{"Cmd":["true"]}"#, isLimited: false) == .created)
        }
    }
}
