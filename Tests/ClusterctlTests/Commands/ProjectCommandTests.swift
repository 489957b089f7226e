import Model
import Platform
import Synchronization
import TestSupport
import Testing

@testable import clusterctl

/// `deploy`, `rollback` and `open`. The story `daily` runs them against a cluster.
@Suite(.timeLimit(.minutes(15))) struct ProjectCommandTests {
    private static let compose = """
        name: shop
        services:
          web: {image: "web:1", environment: {KEY: "${DAILY_TEST_KEY}"}}
        """

    @Test func deployStopsForAnEmptyVariableUnlessThatIsAllowed() async throws {
        let daemon = try StandInDaemon()
        let directory = try TemporaryDirectory("project")
        try Files.write(directory.file("compose.yaml"), Array(Self.compose.utf8))
        try Files.write(directory.file(".env"), Array("DAILY_TEST_KEY=1\n".utf8))
        let deploy = ["deploy", "-d", "-f", directory.file("compose.yaml")]
        func environment() throws -> [String]? {
            try daemon.service("shop_web").spec.taskTemplate.containerSpec?.env
        }
        #expect(await daemon.run(deploy).status == 0)
        try Files.write(directory.file(".env"), [])
        let refused = await daemon.run(deploy)
        #expect(refused.status == 1 && refused.error.contains("empty or unset here: KEY"), "\(refused)")
        #expect(try environment() == ["KEY=1"])
        #expect(await daemon.run(deploy + ["--allow-empty"]).status == 0)
        #expect(try environment() == ["KEY="])
    }

    @Test func deployRefusesASecondStackOfTheProject() async throws {
        let daemon = try StandInDaemon()
        let directory = try TemporaryDirectory("project")
        try Files.write(directory.file("compose.yaml"), Array(Self.compose.utf8))
        let deploy = ["deploy", "-d", "-f", directory.file("compose.yaml")]
        #expect(await daemon.run(deploy).status == 0)
        let refused = await daemon.run(deploy + ["--stack", "shop-test"])
        #expect(refused.error.contains("shop-test would get the variables and host names of shop"), "\(refused)")
        #expect(daemon.state.withLock { $0.services.count } == 1)
    }

    @Test(arguments: [
        (["deploy", "web"], "use --stack"), (["rollback", "web"], "service rollback SERVICE"),
        (["rollback", "3", "--to", "2"], "not both"), (["restart", "--stack", "shop", "-t", "1"], "for containers"),
    ])
    func wrongArgumentsAreExplained(_ words: [String], _ advice: String) async throws {
        let result = await (try StandInDaemon()).run(words)
        #expect(result.status == 64 && result.error.contains(advice), "\(result)")
    }

    @Test func openPrefersShortHTTPSRoutesAndSkipsWhatABrowserCannotOpen() {
        func route(_ url: String) -> RouteSummary {
            RouteSummary(id: url, url: url, tls: .required, serviceID: "s", service: "shop_web")
        }
        var (redirect, unserved) = (route("https://a.test"), route("https://b.test"))
        redirect.redirect = "shop.test"
        unserved.problem = "in use"
        let others = [
            "http://c.test", "https://shop.test/api", "https://shop.test", "tcp://d.test:1", "https://*.test",
        ]
        #expect(
            Open.urls(of: [redirect, unserved] + others.map(route))
                == ["https://shop.test", "https://shop.test/api", "http://c.test"])
    }

    @Test func abbreviatedCommitKeepsItsMark() {
        let commit = String(repeating: "ab", count: 20)
        #expect(StackRelease.abbreviated(commit) == "abababab")
        #expect(StackRelease.abbreviated(commit + StackRelease.dirtySuffix) == "abababab-dirty")
    }
}
