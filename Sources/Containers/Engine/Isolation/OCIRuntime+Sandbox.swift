import Platform

/// gVisor's `runsc`, which answers a container's system calls in a kernel of its own.
extension OCIRuntime {
    /// In earlier releases, connections through the sandbox's network namespace fail at random with EAGAIN.
    private static let oldestSandboxRelease = 20_240_729

    static let sandboxFlags = [
        // The "host" is the container's own network namespace. gVisor's own stack would bypass its service addresses and its resolver.
        "--network=host",
        // Writes reach the container's layer, and the container sees files that are copied in.
        "--overlay2=none", "--file-access=shared",
    ]

    /// The reason why a release cannot work, by the first line of `--version`. An unknown form is accepted.
    static func sandboxProblem(ofVersion version: String) -> String? {
        let numbers = version.utf8.split { !$0.isDigit }.filter { $0.count == 8 }
        guard let date = numbers.first.flatMap({ Int(String(decoding: $0, as: UTF8.self)) }),
            date < oldestSandboxRelease
        else { return nil }
        return
            "its release \(date) loses network connections. Install \(oldestSandboxRelease) or newer, as in Debian 13"
    }

    /// The reason why no sandbox starts on this host; nil if one does.
    func findSandboxProblem() async -> String? {
        if let problem = Self.sandboxProblem(ofVersion: version) { return problem }
        do {
            try await run(["--ignore-cgroups", "do", "--quiet", "--force-overlay=false", "--cwd=/", "/bin/true"])
        } catch { return "\(error)" }
        return nil
    }

    /// The processes in a sandbox, which the host's ps(1) does not see.
    func sandboxProcesses(_ id: String) async throws -> ProcessList {
        let table = try await run(["ps", id])
        return try ProcessList(String(decoding: table, as: UTF8.self))
    }

    /// Kills a process by its number inside the sandbox.
    func kill(process: Int32, in id: String) async throws {
        try await run(["kill", "--pid", "\(process)", id, "KILL"])
    }
}
