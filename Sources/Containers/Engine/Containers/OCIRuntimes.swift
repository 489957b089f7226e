import Platform

/// The OCI runtimes of this node. A container that was made by one stays with it until it ends.
struct OCIRuntimes: Sendable {
    /// Makes containers that ask for none.
    let usual: OCIRuntime
    private let others: [OCIRuntime]
    /// The reasons why installed runtimes cannot start containers, by name. They still look after those that they have.
    let problems: [String: String]

    var all: [OCIRuntime] { [usual] + others }

    /// - Parameter name: the usual one, by its name on PATH or its path. Nil takes `crun`, which starts containers in half the time of
    ///   `runc`, where it is installed and can work.
    static func probe(_ name: String?, root: String, cgroups: Cgroups, loop: EventLoop) async throws -> OCIRuntimes {
        async let crun = try? OCIRuntime.probe("crun", root: root, loop: loop)
        async let runc = try? OCIRuntime.probe("runc", root: root, loop: loop)
        async let runsc = try? OCIRuntime.probe("runsc", root: root, loop: loop)
        let known = await [crun, runc, runsc].compactMap(\.self)
        let usual =
            if let name, let found = known.first(where: { $0.isCalled(name) }) {
                found
            } else if let name {
                try await OCIRuntime.probe(name, root: root, loop: loop)
            } else if let found = known.first(where: { $0.sharesKernel && ($0.kind != .crun || cgroups.suitCrun) }) {
                found
            } else {
                // Says what to install.
                try await OCIRuntime.probe("runc", root: root, loop: loop)
            }
        let others = known.filter { $0.name != usual.name }
        var problems: [String: String] = [:]
        for runtime in [usual] + others where !runtime.sharesKernel {
            problems[runtime.name] = await runtime.findSandboxProblem()
        }
        if !cgroups.suitCrun, usual.kind != .crun {
            problems["crun"] = "it refuses control groups of both versions side by side"
        }
        let runtimes = OCIRuntimes(usual: usual, others: others, problems: problems)
        _ = try runtimes.named(usual.name)
        return runtimes
    }

    /// By the name that users give it; nil or "" for the usual one.
    func named(_ name: String?) throws(EngineError) -> OCIRuntime {
        guard let name, !name.isEmpty else { return usual }
        guard let runtime = all.first(where: { $0.isCalled(name) }) else {
            throw EngineError(
                .invalid,
                "unknown or invalid runtime name: \(name.prefix(80)). This node has \(all.map(\.name).joined(separator: ", "))"
            )
        }
        if let problem = problems[runtime.name] {
            throw EngineError(.unsupported, "the runtime \(runtime.name) cannot be used: \(problem)")
        }
        return runtime
    }

    /// The one that made a container.
    func maker(of id: String) -> OCIRuntime { all.first { $0.hasMade(id) } ?? usual }

    /// All containers that they know.
    func list() async throws -> [OCIRuntime.Status] {
        var result: [OCIRuntime.Status] = []
        // One that has made none need not be asked.
        for runtime in all
        where try runtime.path == usual.path
            || Files.list(runtime.root).contains(where: { runtime.hasMade(String($0.prefix(64))) })
        {
            result += try await runtime.list()
        }
        return result
    }
}

extension Cgroups {
    /// `crun` refuses to work where version 2 is mounted beside version 1 and has controllers of its own.
    fileprivate var suitCrun: Bool {
        guard !isUnified, let unified else { return true }
        let controllers = try? Files.readText(unified + "/cgroup.controllers", limit: 4096)
        return controllers?.trimmed.isEmpty ?? true
    }
}
