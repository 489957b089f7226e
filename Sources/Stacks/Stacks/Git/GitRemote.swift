import Model
import Platform

/// What git needs to reach a followed repository. The key for ssh is in a folder in memory, which goes with this object.
final class GitRemote: Sendable {
    /// The variable with the address and its password. Other users cannot read a process's environment, unlike its arguments.
    static let urlVariable = "MARTLET_UPSTREAM"

    let url: String
    /// The environment for git, and for the program that deploys.
    let variables: [String: String]
    private let folder: String

    init(_ upstream: StackSettings.Upstream, in folder: String) throws {
        url = upstream.url
        self.folder = folder
        var variables = [Self.urlVariable: url]
        if upstream.isSSH {
            try Files.createDirectories(folder, mode: 0o700)
            try Files.write(folder + "/key", Array((upstream.sshKey ?? "").utf8), mode: 0o600)
            try Files.write(folder + "/hosts", Array((upstream.knownHosts ?? "").utf8), mode: 0o600)
            let settings = [
                "BatchMode=yes", "IdentitiesOnly=yes", "ConnectTimeout=20", "ServerAliveInterval=15", "LogLevel=ERROR",
                "StrictHostKeyChecking=\(upstream.knownHosts == nil ? "accept-new" : "yes")", "UpdateHostKeys=no",
                "GlobalKnownHostsFile=none", #"UserKnownHostsFile="$MARTLET_KEYS/hosts""#,
                #"IdentityFile="$MARTLET_KEYS/key""#,
            ]
            variables["MARTLET_KEYS"] = folder
            variables["GIT_SSH_COMMAND"] = "ssh -F none " + settings.map { "-o \($0)" }.joined(separator: " ")
            variables["GIT_SSH_VARIANT"] = "ssh"
        }
        self.variables = variables
    }

    deinit { try? Files.remove(folder) }

    /// The keys of the server that ssh knows now; nil if it knows none.
    var knownHosts: String? {
        (try? Files.readText(folder + "/hosts", limit: 64 << 10)).flatMap { $0.isEmpty ? nil : $0 }
    }
}
