import APIClient
import Platform
import TestSupport
import Testing

@testable import Provisioning

@Suite struct HostSurveyTests {
    static let debian =
        "system Debian 12\nmachine x86_64\nkernel 6.1.0-37-amd64\nfree 9000000\nsystemd\napt\ntcp 0016\n"

    @Test func aUsualHostHasNoObstacles() {
        #expect(HostSurvey(Self.debian).obstacles.isEmpty)
        #expect(HostSurvey(Self.debian).tcpPorts == [22])
    }

    @Test(arguments: [
        ("kernel 4.18.0-553.el8", "too old"), ("machine armv7l", "architecture"), ("free 1024", "1 MiB free"),
        ("lacks vxlan", "lacks vxlan"),
    ])
    func anUnsuitableHostIsRefusedWithTheReason(line: String, reason: String) {
        let obstacles = HostSurvey(Self.debian + line).obstacles
        #expect(obstacles.count == 1 && obstacles[0].contains(reason))
    }

    @Test func theScriptReadsThisMachine() async throws {
        let loop = try EventLoop(name: "survey")
        defer { loop.stop() }
        let listener = try SocketListener(on: .ipv4(.loopback, 0), loop: loop) { $0.close() }
        let output = try await ChildProcess.run(.init("sh", ["-ec", HostSurvey.script]), loop: loop)
        let survey = HostSurvey(output.stdoutText)
        #expect(output.status.isSuccess && survey.bootID.count == 36)
        #expect(survey.tcpPorts.contains(try #require(listener.address.port)))
    }

    @Test func damagedOutputNeverReachesTheTerminalWithControlCharacters() async throws {
        try await Mutator([Array(Self.debian.utf8)], spice: [[0x1B], [0xFF], Array("kernel .".utf8)], seed: 1).feed {
            bytes, _ in
            let survey = HostSurvey(String(decoding: bytes, as: UTF8.self))
            #expect(!(survey.obstacles.joined() + survey.system).utf8.contains(0x1B))
            return survey.system.hasPrefix("Debian")
        }
    }

    @Test func portsOfASwarmAreAvoidedEvenWhileTheyAreClosed() throws {
        let hosts = [("a", HostSurvey(Self.debian)), ("b", HostSurvey(Self.debian + "tcp 1F0A\ntcp 094A"))]
        #expect(try PortPlan().completed(for: [hosts[0]]) == (2377, 4789))
        #expect(try PortPlan().completed(for: hosts) == (2379, 4790))
        let failure = #expect(throws: Failure.self) { try PortPlan(dataPath: 4789).completed(for: hosts) }
        #expect(failure?.message.hasSuffix("UDP port 4789, but another program uses it on b") == true)
    }

    @Test func theDaemonMovesAwayFromThePortsOfConsul() {
        let consul = Self.debian + "tcp 2134\nudp 2198\n"
        #expect(
            PortPlan.settings(for: HostSurvey(consul), clusterPort: 2377) == [
                "discovery-addr = 127.0.0.1:18500", "dns-addr = 127.0.0.1:18600",
            ])
        #expect(
            PortPlan.settings(for: HostSurvey(consul + "running"), clusterPort: 2378) == ["listen-addr = 0.0.0.0:2378"])
    }
}
