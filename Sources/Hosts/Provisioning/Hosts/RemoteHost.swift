import APIClient
import Doctor
import HTTP
import Model
import Platform
import SSH

/// A host to which there is a login, with its state at that moment.
struct RemoteHost: Sendable {
    private static let daemonStart: Duration = .seconds(120)

    let login: SSHLogin
    let survey: HostSurvey
    /// The host's own `clusterd`.
    let engine: EngineClient
    let time: any TimeSource

    var name: String { login.host.description }
    var examiner: NodeExaminer { NodeExaminer(engine, time: time) }

    init(_ address: SSHHost, ssh: SSHClient, time: any TimeSource) async throws {
        login = try await ssh.logIn(to: address)
        survey = try await HostSurvey(of: login)
        engine = login.engine()
        self.time = time
    }

    /// Waits until the daemon answers, and knows whether it is in a cluster.
    func waitForDaemon() async throws -> SystemInfo {
        var info: SystemInfo?
        try await time.poll(every: .milliseconds(200), within: Self.daemonStart) {
            info = try? await engine.fetch(SystemInfo.self, ["info"])
            guard info == nil else { return info?.swarm.localNodeState != .pending }
            // A daemon that has failed will not answer later.
            return try await !login.run("systemctl -q is-active clusterd").status.isSuccess
        }
        if let info, info.swarm.localNodeState != .pending { return info }
        let log = try await login.run("journalctl -u clusterd -n 8 --no-pager -o cat").stdoutText.trimmed
        throw Failure("\(name): clusterd does not respond. The end of its log:\n\(log)")
    }

    /// The public addresses at which ssh reaches the host. A host behind a one-to-one NAT does not know them itself.
    func outerHosts() async -> [String] {
        let found = try? await runOnThread(named: "addresses") { [host = login.host] () -> [String] in
            let settings = try ChildProcess.output(of: host.command([], options: ["-G"]), limit: 1 << 16).1
            guard let name = settings.lines.lazy.compactMap({ $0.after(bytes: "hostname ") }).first else { return [] }
            let entries = try ChildProcess.output(of: .init("getent", ["ahosts", "--", String(name)]), limit: 1 << 16).1
            return [String(name)] + entries.lines.compactMap { $0.words.first.map { String($0) } }
        }
        let ipv4 = found?.lazy.compactMap { IPv4Address($0) }.first(where: \.isPublic)
        let ipv6 = found?.lazy.compactMap { IPv6Address($0) }.first(where: \.isPublic)
        return [ipv4?.description, ipv6.map { "[\($0)]" }].compactMap(\.self)
    }

    /// Makes sure that this is the host of `node`, whose label or address may be outdated.
    func confirm(isHostOf node: Node) async throws {
        // The files also identify a host whose daemon has stopped.
        let script = #"""
            [ -d "/run/clusterd/netns/$1" ] || grep -qs "\"nodeID\" *: *\"$1\"" /var/lib/clusterd/identity.json ||
                clusterctl --host unix:///run/clusterd/clusterd.sock info --format '{{.Swarm.NodeID}}' | grep -qxF -- "$1"
            """#
        guard try await !login.run(script, [node.id]).status.isSuccess else { return }
        throw Failure(
            "\(name) is not the host of node \(node.displayName), or its clusterd has not run since the boot",
            hint: node.sshAdvice)
    }
}

extension Node {
    var sshAdvice: String {
        "To change how the node is reached, run 'clusterctl node update \(id) --label-add \(Label.ssh)=USER@HOST'."
    }
}

extension Array {
    /// The values of work on several hosts.
    ///
    /// - Throws: one `Failure` with all errors, followed by `hint`.
    func allValues<Value>(hint: String) throws(Failure) -> [Value] where Element == Result<Value, any Error> {
        var (values, errors) = ([Value](), [String]())
        for result in self {
            do { values.append(try result.get()) } catch { errors.append("\(error)") }
        }
        guard errors.isEmpty else { throw Failure(errors.joined(separator: "\n"), hint: hint) }
        return values
    }
}
