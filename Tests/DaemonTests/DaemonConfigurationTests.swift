import DNS
import Engine
import Foundation
import Images
import Overlay
import Platform
import Testing

@testable import Daemon

@Suite struct DaemonConfigurationTests {
    @Test func defaultsAreStable() throws {
        let configuration = try DaemonConfiguration(arguments: [])
        #expect(configuration.dataDirectory == "/var/lib/clusterd")
        #expect(configuration.controlSocket == .unix("/run/clusterd/clusterd.sock"))
        #expect(configuration.listenAddress.port == 2377)
        #expect(configuration.dataPathPort == 4789)
    }

    @Test func leaseReadsAreOffByDefault() throws {
        #expect(try !DaemonConfiguration(arguments: []).readsByLease)
        #expect(try DaemonConfiguration(arguments: ["--lease-reads", "on"]).readsByLease)
        #expect(try !DaemonConfiguration(arguments: ["--lease-reads=off"]).readsByLease)
        #expect {
            try DaemonConfiguration(arguments: ["--lease-reads", "yes"])
        } throws: { "\($0)" == "--lease-reads must be on or off, not 'yes'" }
    }

    @Test func directoriesOfDevicesReplaceTheUsualOnes() throws {
        #expect(try DaemonConfiguration(arguments: []).deviceDirectories == nil)
        let own = try DaemonConfiguration(arguments: ["--cdi-spec-dir", "/a", "--cdi-spec-dir=/b"])
        #expect(own.deviceDirectories == ["/a", "/b"])
        #expect(try DaemonConfiguration(arguments: ["--cdi-spec-dir", "off"]).deviceDirectories == [])
    }

    @Test(
        arguments: [
            ([], ["127.0.0.1:8500"]), (["off"], []), (["192.0.2.1"], ["192.0.2.1:8500"]),
            (["127.0.0.1", "192.0.2.1:1", "192.0.2.1:1"], ["127.0.0.1:8500", "192.0.2.1:1"]),
        ] as [([String], [String])])
    func discoveryAddressMayBeRepeated(values: [String], addresses: [String]) throws {
        let configuration = try DaemonConfiguration(arguments: values.map { "--discovery-addr=\($0)" })
        #expect(configuration.discoveryAddresses.map { "\($0)" } == addresses)
    }

    @Test func lastDefaultUlimitOfEachNameApplies() throws {
        let flags = ["nofile=10:20", "core=-1", "NOFILE=4096"].map { "--default-ulimit=\($0)" }
        let expected: [ResourceLimit] = [
            .init(name: "core", soft: -1, hard: -1), .init(name: "nofile", soft: 4_096, hard: 4_096),
        ]
        #expect(try DaemonConfiguration(arguments: flags).defaultLimits == expected)
    }

    @Test(arguments: [
        "", "nofile", "nofile=", "nofile=1:", "nofile=1:2:3", "nofile=2:1", "nofile=-1", "core=-2", "wings=1", "=1",
    ]) func invalidDefaultUlimitIsRefused(value: String) {
        #expect(throws: ConfigurationError.self) { try DaemonConfiguration(arguments: ["--default-ulimit", value]) }
    }

    @Test func namesAreServedAsConsulServesThem() throws {
        let plain = try DaemonConfiguration(arguments: [])
        #expect(plain.servesNames && "\(plain.names.address)" == "127.0.0.1:8600")
        #expect((plain.names.domain, plain.names.datacenter) == ("consul", "dc1"))
        let own = try DaemonConfiguration(arguments: [
            "--dns-addr", "10.0.0.1", "--dns-domain", "Svc.Example", "--datacenter", "Berlin", "--dns-ttl=5",
            "--dns-only-passing=on", "--dns-upstream", "192.0.2.53", "--dns-upstream=192.0.2.54:5353",
        ])
        #expect("\(own.names.address)" == "10.0.0.1:8600")
        #expect((own.names.domain, own.names.datacenter) == ("svc.example", "berlin"))
        #expect((own.names.serviceTimeToLive, own.names.nodeTimeToLive) == (5, 5) && own.names.onlyPassing)
        let upstreams = ["192.0.2.53:53", "192.0.2.54:5353"].compactMap(SocketAddress.parse)
        #expect(own.names.upstreams == .servers(upstreams) && upstreams.count == 2)
        #expect(try DaemonConfiguration(arguments: ["--dns-upstream", "off"]).names.upstreams == .none)
        for word in ["off", "none"] {
            #expect(try !DaemonConfiguration(arguments: ["--dns-addr", word]).servesNames)
        }
    }

    @Test(arguments: [
        ("--dns-addr", "here"), ("--dns-domain", ""), ("--dns-domain", "a..b"), ("--datacenter", "a.b"),
        ("--datacenter", "é"), ("--dns-ttl", "-1"), ("--dns-ttl", "604801"), ("--dns-only-passing", "yes"),
        ("--dns-upstream", "resolver"), ("--dns-upstream", "unix:///run/dns.sock"), ("--enable-script-checks", "true"),
        ("--dns-addr", "unix:///run/dns.sock"), ("--discovery-addr", "unix:///run/consul.sock"),
    ])
    func settingsOfNamesAreChecked(flag: String, value: String) {
        #expect {
            try DaemonConfiguration(arguments: [flag, value])
        } throws: { "\($0)".hasPrefix("\(flag) must be") }
    }

    /// The example has the flag's own port.
    @Test func severalServersInOneSettingAreRefused() {
        #expect {
            try DaemonConfiguration(arguments: ["--dns-upstream", "192.0.2.53,192.0.2.54"])
        } throws: {
            "\($0)" == "--dns-upstream must be an address such as 192.0.2.1:53, not '192.0.2.53,192.0.2.54'"
        }
    }

    @Test(arguments: [
        ("--insecure-registry", "a/b", "an insecure registry must be HOST"),
        ("--registry-mirror", "https://mirror.example/?query", "a mirror must be a URL without a query"),
    ])
    func invalidRegistrySettingIsRefused(flag: String, value: String, reason: String) {
        #expect {
            try DaemonConfiguration(arguments: [flag, value])
        } throws: { "\($0)".hasPrefix("\(flag): \(reason)") }
    }

    @Test(arguments: [("192.168.64.0/18", 18), ("10.0.0.0/8", 16), ("192.0.2.0/24", 24)])
    func theGatewayPoolIsCutIntoSubnets(pool: String, length: Int) throws {
        let configuration = try DaemonConfiguration(arguments: ["--gateway-pool", pool])
        #expect(configuration.gatewaySubnets.base.description == pool)
        #expect(configuration.gatewaySubnets.subnetLength == length)
    }

    @Test(arguments: [([], "172.17.0.0/16"), (["--gateway-pool", "172.16.0.0/12"], "172.16.0.0/16")])
    func onlyAnExplicitPoolUsesTheRangeThatDockerAvoids(arguments: [String], first: String) throws {
        var pool = try DaemonConfiguration(arguments: arguments).gatewaySubnets
        #expect(try pool.allocate().description == first)
    }

    @Test(arguments: ["", "10.0.0.0", "10.0.0.1/16", "10.0.0.0/25", "0.0.0.0/0", "fd00::/8"])
    func aGatewayPoolThatIsNoneIsRefused(pool: String) {
        #expect {
            try DaemonConfiguration(arguments: ["--gateway-pool", pool])
        } throws: { "\($0)".hasPrefix("--gateway-pool must be an IPv4 network") }
    }

    @Test func valuesFollowASpaceOrAnEqualsSign() throws {
        let configuration = try DaemonConfiguration(arguments: [
            "--name=n1", "--data-dir", "/d", "--host", "unix:///a.sock", "--host=tcp://127.0.0.1:2375",
            "--advertise-addr", "10.0.0.1",
        ])
        #expect(configuration.name == "n1")
        #expect(configuration.hosts.count == 2)
        #expect(configuration.advertiseAddress?.description == "10.0.0.1:2377")
    }

    @Test func flagsOverrideTheFile() throws {
        let path = NSTemporaryDirectory() + "clusterd-\(UUID().uuidString).conf"
        try "# a comment\nname = from-file\ndata-path-port = 5000 # another\n".write(
            toFile: path, atomically: true, encoding: .utf8)
        defer { try? FileManager.default.removeItem(atPath: path) }
        let configuration = try DaemonConfiguration(arguments: ["--name", "from-flag", "--config", path])
        #expect(configuration.name == "from-flag")
        #expect(configuration.dataPathPort == 5000)
    }

    @Test(arguments: [
        (#""a b""#, "a b"), ("'a'  # it's a comment", "a"), (#""a#b=c""#, "a#b=c"), (#"'a"\b'"#, #"a"\b"#),
        ("it's", "it's"), ("''", ""), ("'\u{301}a'", "\u{301}a"),
    ])
    func quotesInTheFileAreNotPartOfTheValue(text: String, value: String) throws {
        let path = NSTemporaryDirectory() + "clusterd-\(UUID().uuidString).conf"
        try "no-proxy = \(text)\n".write(toFile: path, atomically: true, encoding: .utf8)
        defer { try? FileManager.default.removeItem(atPath: path) }
        #expect(try DaemonConfiguration(arguments: ["--config", path]).registries.withoutProxy == value)
    }

    /// As an editor on Windows saves it. Everything after the first `#` was once a comment.
    @Test func theFileMayHaveWindowsLineEndsAndAByteOrderMark() throws {
        let path = NSTemporaryDirectory() + "clusterd-\(UUID().uuidString).conf"
        defer { try? FileManager.default.removeItem(atPath: path) }
        try Data("\u{FEFF}name = n1 # a comment\r\ndata-path-port = 5000\r\n".utf8).write(to: URL(filePath: path))
        let configuration = try DaemonConfiguration(arguments: ["--config", path])
        #expect(configuration.name == "n1" && configuration.dataPathPort == 5000)
        try Data([UInt8]("name = n1\nname = caf".utf8) + [0xE9, 10]).write(to: URL(filePath: path))
        let error = #expect(throws: ConfigurationError.self) { try DaemonConfiguration(arguments: ["--config", path]) }
        #expect(error?.description == "--config \(path): line 2 is not UTF-8. Save the file as UTF-8")
        try Data("# settings\rname = n1\r".utf8).write(to: URL(filePath: path))
        #expect(throws: ConfigurationError.self) { try DaemonConfiguration(arguments: ["--config", path]) }
    }

    @Test(arguments: ["", "a\nb", "a\u{1b}[31m", String(repeating: "n", count: 256)])
    func namesAreOneLineOfText(name: String) {
        #expect(throws: ConfigurationError.self) { try DaemonConfiguration(arguments: ["--name", name]) }
    }

    /// The line is counted as editors count it, and what is wrong with it is said.
    @Test(arguments: [
        ("bogus = 3", "unknown flag bogus"), ("log-level", "expected 'flag = value'"), ("=", "expected"),
        ("name = 'a", "the closing ' is missing"), ("no-proxy = 'a','b'", "text follows the closing '"),
        ("name # = a", "expected"), ("name =", "expected"),
        ("config = /x", "--config can only be used on the command line"),
        ("audit-discovery = true", "--audit-discovery can only be used on the command line"),
    ])
    func errorsInTheFileNameTheLine(line: String, words: String) throws {
        let path = NSTemporaryDirectory() + "clusterd-\(UUID().uuidString).conf"
        try "# a comment\n\n\nname = n1\n\(line)\n".write(toFile: path, atomically: true, encoding: .utf8)
        defer { try? FileManager.default.removeItem(atPath: path) }
        let error = #expect(throws: ConfigurationError.self) { try DaemonConfiguration(arguments: ["--config", path]) }
        #expect(error?.description.contains("line 5: \(words)") == true, "\(String(describing: error))")
    }

    /// A file would repeat it at every start.
    @Test func forceNewClusterIsRejectedInTheFile() throws {
        #expect(try DaemonConfiguration(arguments: ["--force-new-cluster", "--name", "n1"]).forcesNewCluster)
        #expect(try !DaemonConfiguration(arguments: ["--name", "n1"]).forcesNewCluster)
        let path = NSTemporaryDirectory() + "clusterd-\(UUID().uuidString).conf"
        try "force-new-cluster = true\n".write(toFile: path, atomically: true, encoding: .utf8)
        defer { try? FileManager.default.removeItem(atPath: path) }
        #expect(throws: ConfigurationError.self) { try DaemonConfiguration(arguments: ["--config", path]) }
    }

    @Test func apiOverTCPNeedsTLSByDefault() throws {
        let plain = try DaemonConfiguration(arguments: ["--host", "tcp://127.0.0.1:2376"])
        #expect(!plain.opensAPI && plain.apiTLS == nil)
        #expect(try DaemonConfiguration(arguments: ["--dangerously-open-api"]).opensAPI)
        let files = try DaemonConfiguration(arguments: ["--tls-ca", "/a", "--tls-cert=/b", "--tls-key", "/c"])
        #expect(files.apiTLS == APITLSFiles(authority: "/a", certificate: "/b", key: "/c"))
        let error = #expect(throws: ConfigurationError.self) { try files.apiTLS?.context() }
        #expect(error?.description.hasPrefix("--tls-ca /a: ") == true)
    }

    @Test func auditLogPathFollowsTheFlags() throws {
        #expect(try DaemonConfiguration(arguments: ["--data-dir", "/d"]).auditLogPath == "/d/audit.log")
        #expect(try DaemonConfiguration(arguments: ["--audit-log", "/a"]).auditLogPath == "/a")
        #expect(try DaemonConfiguration(arguments: ["--audit-log=off"]).auditLogPath == nil)
    }

    @Test(arguments: [
        ["--tls-ca", "/a"], ["--tls-cert", "/a", "--tls-key", "/b"], ["--dangerously-open-api=1"],
        ["--dangerously-open-api", "--tls-ca", "/a", "--tls-cert", "/b", "--tls-key", "/c"],
        ["--force-new-cluster=yes"], ["--force-new-cluster", "yes"], ["--nmae", "x"], ["stray"], ["--name"],
        ["--data-path-port", "0"], ["--listen-addr", "nowhere"],
        ["--log-format", "xml"], ["--log-level", "loud"], ["--config", "/does/not/exist"], ["--data-dir", ""],
        ["--data-path-addr", "::1"], ["--run-dir", "/" + String(repeating: "x", count: 120)],
    ])
    func wrongFlagsAreExplained(arguments: [String]) {
        let error = #expect(throws: ConfigurationError.self) { try DaemonConfiguration(arguments: arguments) }
        #expect(error?.description.isEmpty == false)
    }

    @Test func helpListsTheStableFlags() {
        for flag in ["data-dir", "run-dir", "host", "name", "listen-addr", "advertise-addr", "runtime", "log-level"] {
            #expect(DaemonConfiguration.usage.contains("--\(flag) "))
        }
    }

    /// The repository holds the page, so that it can be read without a build.
    @Test func committedReferencePageIsCurrent() throws {
        let path = URL(filePath: #filePath).deletingLastPathComponent().appending(
            path: "../../docs/manual/reference/clusterd.md")
        let committed = try String(contentsOf: path, encoding: .utf8)
        #expect(
            committed == DaemonConfiguration.referencePage.text(.markdown),
            "docs/manual/reference/clusterd.md is out of date: run make docs")
    }
}
