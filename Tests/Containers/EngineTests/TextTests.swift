import ContainerTestSupport
import HTTP
import Platform
import Testing

@testable import Engine

/// Formats that are bytes, with text that Swift would compare and split by visible characters.
@Suite struct TextTests {
    @Test func variablesKeepValuesThatBeginWithAnAccent() {
        let given = ["A=1", "B=\u{301}x", "C=\u{E33}", "D=\u{1F3FD}", "A=2", "C"]
        #expect(ProcessEnvironment.merged(given) == ["A=2", "B=\u{301}x", "D=\u{1F3FD}"])
    }

    @Test func composedAndDecomposedNamesAreTwoVariables() {
        let settings = ProcessEnvironment.merged(["\u{C9}=1", "E\u{301}=2"])
        #expect(settings.map { Array($0.utf8) } == ["\u{C9}=1", "E\u{301}=2"].map { Array($0.utf8) })
    }

    /// A line break would add lines of its own to the container's /etc/hosts or /etc/resolv.conf.
    @Test(arguments: [
        (#""Hostname":"a\nb""#, "invalid hostname"), (#""Domainname":"a\nb""#, "invalid domain name"),
        (#""HostConfig":{"ExtraHosts":["db\n10.0.0.2 api:10.0.0.1"]}"#, "bad format for add-host"),
        (#""HostConfig":{"DnsSearch":["a\nnameserver 192.0.2.1"]}"#, "invalid DNS search domain"),
        (#""HostConfig":{"DnsOptions":["ndots:1\r"]}"#, "invalid DNS option"),
        (#""HostConfig":{"Links":["db:a\nb"]}"#, "invalid link"),
    ]) func namesAreOneLineEach(field: String, words: String) throws {
        let request = try RequestJSON.decode(ContainerRequest.self, from: Array("{\"Image\":\"web:1\",\(field)}".utf8))
        let error = #expect(throws: EngineError.self) { try request.specification(id: "c1", name: "c") }
        #expect(error?.code == .invalid && error?.message.hasPrefix(words) == true, "\(error?.message ?? "")")
    }

    @Test func usersAreFoundInFilesWithWindowsLineEnds() throws {
        let users = UserResolver(
            passwd: "root:x:0:0::/:/bin/sh\r\nweb:x:1000:100:\u{301}:/:/bin/sh\r\n",
            group: "root:x:0:\r\nweb:x:100:\r\nlogs:x:7:web\r\n")
        let user = try users.resolve("web")
        #expect(user.uid == 1000 && user.gid == 100 && user.additionalGids == [7, 100])
        #expect(try users.resolve("web:logs").gid == 7)
    }

    @Test(.enabled(if: canRunContainers), .timeLimit(.minutes(15)))
    func containersRunWithCommasBackslashesAndAccentsInTheDataDirectory() async throws {
        let outer = try TestFolder()
        defer { outer.remove() }
        let folder = TestFolder(adopting: outer.path + #"/a,b\c é/\#(Identifier.random().prefix(10))"#)
        try Files.createDirectories(folder.path)
        let node = try await TestNode.open(folder)
        let id = try await node.run(node.specification("echo hello"))
        _ = try await node.engine.wait(id)
        #expect(try await node.output(id).contains { $0.hasSuffix("hello") })
        await node.close()
    }

    @Test func overlayOptionsEscapeCommas() {
        #expect(OverlayMount.escaped(#"/srv/a,b\c é"#) == #"/srv/a\,b\\c é"#)
    }
}
