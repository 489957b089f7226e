import FoundationEssentials
package import Platform
import SSH

/// User data with which a new machine joins a cluster at its first boot.
package enum CloudInit {
    private static let folder = "/run/martlet-join"

    /// The `#cloud-config` document.
    ///
    /// - Parameters:
    ///   - end: when the token expires. Until then, a step that fails is repeated: a new machine's network may come up late.
    ///   - repository: nil for a machine that has Martlet installed.
    package static func userData(token: String, until end: Timestamp, managers: [String], repository: AptRepository?)
        -> String
    {
        var script = [
            "#!/bin/sh", "set -e", "trap 'rm -rf \(folder)' EXIT",
            #"again() { [ "$(date +%s)" -lt \#(end.seconds) ] || exit 1; sleep 10; }"#,
        ]
        var files = [("token", token)]
        if let repository {
            files += [
                ("install", "set -e\n" + InstallScripts.fromRepository),
                ("key", Data(repository.key).base64EncodedString()),
            ]
            let arguments = repository.scriptArguments.map(\.quotedForShell).joined(separator: " ")
            script.append("until base64 -d \(folder)/key | sh \(folder)/install \(arguments); do again; done")
        }
        // All nodes use one port, as with `node add`, so that one rule of a firewall serves them.
        if let setting = managers.first.flatMap({ SocketAddress.parse($0)?.port }).flatMap(PortPlan.setting) {
            script += [
                "conf=/etc/martlet/clusterd.conf",
                "grep -q '^ *listen-addr' $conf || { printf '\\n\(setting)\\n' >>$conf; systemctl try-restart clusterd; }",
            ]
        }
        script += [
            "systemctl start clusterd",
            "until clusterctl join --token-file \(folder)/token \(managers.map(\.quotedForShell).joined(separator: " ")) ||",
            "    [ -e /var/lib/clusterd/identity.json ]; do again; done",
        ]
        files.append(("join", script.joined(separator: "\n")))
        let entries = files.flatMap { name, content in
            ["  - path: \(folder)/\(name)", "    permissions: '0600'", "    content: |"]
                + content.lines.map { $0.isEmpty ? "" : "      \($0)" }
        }
        return (["#cloud-config", "write_files:"] + entries + ["runcmd:", "  - [sh, \(folder)/join]", ""]).joined(
            separator: "\n")
    }
}
