import CLinux
import Glibc
import HTTP
import Platform
import TestSupport
import Testing

@testable import Discovery

/// Checks of servers that the tests start, and of scripts. Names of rows are those of the table "Catalog and health".
@Suite(.timeLimit(.minutes(15))) struct CheckRunnerTests {
    private static func run(_ loop: EventLoop, _ change: (inout CheckDefinition) -> Void) async -> CheckResult {
        var check = CheckDefinition()
        check.interval = .seconds(10)
        // A busy machine may take long.
        check.timeout = .seconds(120)
        change(&check)
        return await CheckRunner(commands: TestAgent.Commands(), loop: loop).run(check)
    }

    private static func server(_ loop: EventLoop, _ handler: @escaping HTTPHandler) throws -> (HTTPServer, String) {
        let server = HTTPServer(loop: loop, handler: handler)
        return (server, "\(try server.listen(on: try #require(SocketAddress.parse("127.0.0.1:0"))))")
    }

    /// A port that is taken, and where nobody listens.
    private final class Port: Sendable {
        let descriptor: Descriptor
        init(_ descriptor: consuming Descriptor) { self.descriptor = descriptor }
    }

    private static func refusing() throws -> (Port, String) {
        let port = Port(Descriptor(owning: socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)))
        let address = try #require(SocketAddress.parse("127.0.0.1:0"))
        #expect(try address.withSockaddr { bind(port.descriptor.rawValue, $0, $1) } == 0)
        return (port, "\(try SocketAddress.local(of: port.descriptor.rawValue))")
    }

    /// Row "HTTP check answers 2xx = passing, 429 = warning, else critical", with its redirects.
    @Test func theStatusOfAnAnswerDecides() async throws {
        let loop = try EventLoop(name: "checks")
        defer { loop.stop() }
        let (server, address) = try Self.server(loop) { request in
            switch request.path {
            case "/moved": return HTTPResponse(HTTPStatus(302), headers: ["Location": "/204"])
            case "/round": return HTTPResponse(HTTPStatus(302), headers: ["Location": "/round"])
            case "/echo":
                let body = String(decoding: try await request.body.collect(upTo: 1_000), as: UTF8.self)
                // Where it is asked for, many servers never say that the body may come.
                #expect(request.headers["Expect"] == nil)
                return .text("\(request.method) \(request.headers["X-Key"] ?? "") \(body)")
            case "/user": return .text(request.headers["Authorization"] ?? "")
            case "/long": return .text(String(repeating: "x", count: 1 << 20))
            case "/slow":
                try await Task.sleep(for: .seconds(60))
                return .text("")
            default: return .text("here", status: HTTPStatus(Int(request.path.dropFirst()) ?? 500))
            }
        }
        func get(_ path: String, _ change: (inout CheckDefinition) -> Void = { _ in }) async -> CheckResult {
            await Self.run(loop) {
                $0.http = "http://\(address)\(path)"
                change(&$0)
            }
        }
        for (status, expected) in [
            (200, CatalogCheck.Status.passing), (204, .passing), (404, .critical), (429, .warning), (503, .critical),
        ] { #expect(await get("/\(status)").status == expected) }
        #expect(await get("/200").output == "HTTP GET http://\(address)/200: 200 OK Output: here")
        #expect(await get("/moved").status == .passing)
        #expect(await get("/moved") { $0.disablesRedirects = true }.status == .critical)
        #expect(await get("/round").output.contains("redirects"))
        let echo = await get("/echo") {
            ($0.method, $0.body, $0.header) = ("POST", "question", ["X-Key": ["k"]])
        }
        #expect(echo.output.hasSuffix("Output: POST k question"))
        let user = await Self.run(loop) { $0.http = "http://me:secret@\(address)/user" }
        #expect(user.output.hasSuffix("Output: Basic bWU6c2VjcmV0") && !user.output.contains("secret@"))
        let long = await get("/long") { $0.outputLimit = 100 }
        #expect(long.status == .passing && long.output.utf8.count < 300)
        let slow = await get("/slow") { $0.timeout = .milliseconds(200) }
        // How it is said depends on how far the connection was.
        #expect(slow.status == .critical && slow.output.lowercased().contains(/time(d )?out/), "\(slow)")
        await server.shutdown(within: .zero)
        let (socket, refusing) = try Self.refusing()
        let refused = await Self.run(loop) { $0.http = "http://\(refusing)/" }
        #expect(refused.status == .critical && refused.output.contains("connect"))
        withExtendedLifetime(socket) {}
    }

    @Test func aTCPConnectionIsEnough() async throws {
        let loop = try EventLoop(name: "checks")
        defer { loop.stop() }
        let address = try #require(SocketAddress.parse("127.0.0.1:0"))
        let listener = try SocketListener(on: address, loop: loop) { $0.close() }
        let place = "\(listener.address)"
        let result = await Self.run(loop) { $0.tcp = place }
        #expect(result == CheckResult(status: .passing, output: "TCP connect \(place): Success"))
        let port = try #require(listener.address.port)
        #expect(await Self.run(loop) { $0.tcp = "localhost:\(port)" }.status == .passing)
        // It speaks no TLS.
        let secure = await Self.run(loop) {
            ($0.tcp, $0.usesTLS) = (place, true)
        }
        #expect(secure.status == .critical)
        listener.close()
        let (socket, refusing) = try Self.refusing()
        #expect(await Self.run(loop) { $0.tcp = refusing }.status == .critical)
        withExtendedLifetime(socket) {}
    }

    @Test func anyAnswerToADatagramIsEnough() async throws {
        let loop = try EventLoop(name: "checks")
        defer { loop.stop() }
        let descriptor = Descriptor(owning: socket(AF_INET, Int32(SOCK_DGRAM.rawValue), 0))
        let address = try #require(SocketAddress.parse("127.0.0.1:0"))
        #expect(try address.withSockaddr { bind(descriptor.rawValue, $0, $1) } == 0)
        let place = "\(try SocketAddress.local(of: descriptor.rawValue))"
        let silent = await Self.run(loop) {
            ($0.udp, $0.timeout) = (place, .milliseconds(100))
        }
        #expect(silent.status == .critical && silent.output.contains("no response within 100ms"))
        let number = descriptor.rawValue
        let watch = try loop.watch(number, for: .readable) { _ in
            var sender = sockaddr_storage()
            var length = socklen_t(MemoryLayout<sockaddr_storage>.size)
            var byte: UInt8 = 0
            withUnsafeMutablePointer(to: &sender) { pointer in
                pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { pointer in
                    guard recvfrom(number, &byte, 1, 0, pointer, &length) >= 0 else { return }
                    _ = sendto(number, "!", 1, 0, pointer, length)
                }
            }
        }
        let result = await Self.run(loop) { $0.udp = place }
        #expect(result == CheckResult(status: .passing, output: "UDP connect \(place): Success"))
        watch.cancel()
    }

    /// A server that answers each call with the same bytes of HTTP/2.
    @Test(arguments: [
        (1 as UInt8, "0", CatalogCheck.Status.passing, "success"), (2, "0", .critical, "didn't report service healthy"),
        (1, "5", .critical, "code = 5"),
    ])
    func gRPCSaysWhetherItServes(
        serving: UInt8, code: String, status: CatalogCheck.Status, output: String
    ) async throws {
        let loop = try EventLoop(name: "checks")
        defer { loop.stop() }
        func frame(_ type: UInt8, flags: UInt8, stream: UInt8, _ payload: [UInt8]) -> [UInt8] {
            [0, 0, UInt8(payload.count), type, flags, 0, 0, 0, stream] + payload
        }
        // `:status: 200` is number 8 of HPACK's table; the trailer is a literal.
        let trailer = [0, 11] + Array("grpc-status".utf8) + [1] + Array(code.utf8)
        let answer =
            frame(4, flags: 0, stream: 0, []) + frame(1, flags: 4, stream: 1, [0x88])
            + frame(0, flags: 0, stream: 1, [0, 0, 0, 0, 2, 8, serving]) + frame(1, flags: 5, stream: 1, trailer)
        let address = try #require(SocketAddress.parse("127.0.0.1:0"))
        let listener = try SocketListener(on: address, loop: loop) { stream in
            Task {
                defer { stream.close() }
                var seen: [UInt8] = []
                // The call is whole once the name of the service is there.
                while !String(decoding: seen, as: UTF8.self).contains("shop") {
                    let bytes = try await stream.read(upTo: 4_096)
                    if bytes.isEmpty { return }
                    seen += bytes
                }
                try await stream.write(answer)
                while try await !stream.read(upTo: 4_096).isEmpty {}
            }
        }
        let place = "\(listener.address)"
        let result = await Self.run(loop) { $0.grpc = "\(place)/shop" }
        #expect(result.status == status && result.output.contains(output), "\(result)")
        listener.close()
    }

    /// Row "Script check hangs past its `timeout`".
    @Test func aScriptSpeaksByItsExitCode() async throws {
        let clock = HandClock()
        let loop = try EventLoop(name: "checks", time: clock)
        defer { loop.stop() }
        for (code, status) in [(0, CatalogCheck.Status.passing), (1, .warning), (2, .critical), (77, .critical)] {
            let result = await Self.run(loop) { $0.command = ["sh", "-c", "echo word; exit \(code)"] }
            #expect(result == CheckResult(status: status, output: "word\n"))
        }
        let folder = try TemporaryDirectory("script")
        let file = folder.file("pid")
        async let late = Self.run(loop) {
            $0.command = ["sh", "-c", "sleep 1000 & echo $! > \(file); wait"]
            $0.timeout = .milliseconds(500)
        }
        try await eventually { (try? Files.readText(file).hasSuffix("\n")) == true }
        let grandchild = try #require(Int32(try Files.readText(file).trimmed))
        try await clock.advance(by: .milliseconds(500)) {
            guard let state = try? Files.readText("/proc/\(grandchild)/stat") else { return true }
            return state.contains(") Z ")
        }
        #expect(await late == CheckResult(status: .critical, output: "Timed out (500ms) running check"))
        let missing = await Self.run(loop) { $0.command = ["/no/such/program"] }
        #expect(missing.status == .critical && missing.output.contains("/no/such/program"))
    }
}
