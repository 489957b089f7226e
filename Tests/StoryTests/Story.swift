import Foundation
import Platform
import TestSupport

/// A script that runs the built programs on hosts of its own (network namespaces), as users do.
struct Story: Sendable {
    static let repository = #filePath.split(separator: "/").dropLast(3).reduce("") { $0 + "/" + $1 }
    /// The folder of the build that this test program belongs to.
    private static let programs = URL(fileURLWithPath: "/proc/self/exe").resolvingSymlinksInPath()
        .deletingLastPathComponent().path
    /// After this time a story gets SIGTERM, and prints where it was. It has another minute to take its hosts down.
    private static let limitSeconds = 480

    let name: String
    /// About how long it takes beside the other stories.
    let seconds: Int
    /// The programs that it needs, beside those of every story.
    let needs: [String]
    /// Whether this machine has the processor that it needs.
    let fitsProcessor: Bool
    /// Its path in the repository.
    private(set) var script: String
    /// A script that takes the hosts down, if the story leaves them running.
    private var cleanup: String?

    init(_ name: String, seconds: Int, needs: String..., fitsProcessor: Bool = true) {
        self.name = name
        self.seconds = seconds
        self.needs = needs
        self.fitsProcessor = fitsProcessor
        script = "Tests/Stories/\(name)"
    }

    init(_ name: String, seconds: Int, script: String, cleanup: String) {
        self.init(name, seconds: seconds)
        self.script = script
        self.cleanup = cleanup
    }

    /// What it needs and this machine does not have.
    var lacking: [String] { needs.filter { !Probe.hasProgram($0) } + (fitsProcessor ? [] : ["another processor"]) }

    /// Runs the script with the programs of this build. The last line of its standard error is its processor time.
    ///
    /// - Parameter subnet: the first three numbers of its hosts' addresses. Stories that run at the same time need different ones.
    func run(subnet: String) async throws -> ChildProcess.Output {
        let loop = try EventLoop(name: "story")
        defer { loop.stop() }
        // Short: a socket's path has 108 bytes.
        let folder = "/tmp/ms-\(Identifier.random().prefix(6))"
        defer { try? Files.remove(folder) }
        let environment = ProcessInfo.processInfo.environment.merging([
            "BIN": Self.programs, "STORY_DIR": folder, "STORY_SUBNET": subnet, "DEMO_DIR": folder,
            "DEMO_PREFIX": "mt", "DEMO_SUBNET": "10.76.0",
        ]) { $1 }
        func run(_ script: String) async throws -> ChildProcess.Output {
            // tini adopts the daemons and containers, so that their time counts too.
            let timed = #"TIMEFORMAT='%U %S'; time tini -s -- timeout \#(Self.limitSeconds) bash "$0""#
            var command = ChildProcess.Command(
                "/bin/bash", ["-c", timed, Self.repository + "/" + script], environment: environment)
            command.isSessionLeader = true
            return try await ChildProcess.run(command, timeout: .seconds(Self.limitSeconds + 60), loop: loop)
        }
        let output = try await run(script)
        if let cleanup { _ = try await run(cleanup) }
        return output
    }
}
