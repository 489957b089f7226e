import APIClient
import Platform
import SSH

/// The state of a host, read by a shell script that changes nothing and needs no Martlet there.
struct HostSurvey: Sendable, Equatable {
    private enum Limits {
        static let kernel = [5, 10]
        static let freeKiB = 2 << 20
    }

    /// Prints lines of `KEY VALUE`. Ports are hexadecimal, as in /proc/net.
    static let script = #"""
        has() { command -v "$1" >/dev/null; }
        . /etc/os-release
        echo "system $PRETTY_NAME"
        [ "${IMAGE_ID:-}" != martlet ] || echo "image $IMAGE_VERSION"
        echo "name $(uname -n)"
        ! version=$(dpkg-query -W -f '${Version}' martlet 2>/dev/null) || echo "package $version"
        echo "machine $(uname -m)"
        echo "kernel $(uname -r)"
        echo "boot $(cat /proc/sys/kernel/random/boot_id)"
        folder=/var/lib/clusterd
        [ -d $folder ] || folder=/var/lib
        echo "free $(df -Pk $folder | sed -n '2s/  */ /gp' | cut -d ' ' -f 4)"
        [ ! -d /run/systemd/system ] || echo systemd
        ! has apt-get || echo apt
        ! has clusterd || echo installed
        ! systemctl -q is-active clusterd 2>/dev/null || echo running
        [ ! -e /var/lib/clusterd/identity.json ] || echo member
        if has modprobe && [ -d "/lib/modules/$(uname -r)" ]; then
            for module in overlay vxlan veth bridge nf_tables; do
                [ -d /sys/module/$module ] || modprobe -nq $module || echo "lacks $module"
            done
        fi
        ports() { cat /proc/net/$1 /proc/net/${1}6 | sed -n "s/^ *[0-9]*: [0-9A-F]*:\([0-9A-F]*\) [0-9A-F:]* $2 .*/$1 \1/p"; }
        ports tcp 0A 2>/dev/null
        ports udp 07 2>/dev/null
        """#

    private var values: [String: [String]] = [:]

    init(_ output: String) {
        for line in output.lines {
            let (key, value) = line.cut(byte: " ")
            values[String(key), default: []].append(Terminal.harmless(String(value ?? "")))
        }
    }

    init(of login: SSHLogin) async throws {
        self.init(try await login.perform("read the state of the host", Self.script))
    }

    var system: String { values["system"]?.last ?? "unknown system" }
    /// The version of Martlet's OS image, if the host runs it.
    var imageVersion: String? { values["image"]?.last }
    /// The version of the OS image or of the Debian package; nil for other installations.
    var version: String? { imageVersion ?? values["package"]?.last }
    /// The architecture, as `uname -m` prints it.
    var machine: String { values["machine"]?.last ?? "" }
    /// Changes at each boot.
    var bootID: String { values["boot"]?.last ?? "" }
    var hasApt: Bool { values["apt"] != nil }
    var isInstalled: Bool { values["installed"] != nil }
    var isRunning: Bool { values["running"] != nil }
    /// Whether the host belongs to a cluster, whichever one.
    var isMember: Bool { values["member"] != nil }
    var tcpPorts: Set<UInt16> { ports("tcp") }
    var udpPorts: Set<UInt16> { ports("udp") }
    /// Whether Docker's port for gossip is open, as on every node of a swarm.
    var isInSwarm: Bool { tcpPorts.contains(7946) }

    /// Whether both surveys come from one host. The names tell apart system containers that share a kernel.
    func isSameHost(as other: HostSurvey) -> Bool { bootID == other.bootID && values["name"] == other.values["name"] }

    private func ports(_ transport: String) -> Set<UInt16> {
        Set((values[transport] ?? []).compactMap { UInt16($0, radix: 16) })
    }

    /// The reasons why the host cannot be a node, each with what to do.
    var obstacles: [String] {
        var found: [String] = []
        if !["x86_64", "aarch64"].contains(machine) {
            found.append("Martlet does not run on the architecture '\(machine)'. Use an amd64 or arm64 host")
        }
        if values["systemd"] == nil {
            found.append("systemd does not run. Install Martlet by hand, and start clusterd with your init system")
        }
        let kernel = values["kernel"]?.last ?? ""
        let release = kernel.split(byte: ".").prefix(2).compactMap { Int($0.cut(byte: "-").before) }
        if release.lexicographicallyPrecedes(Limits.kernel) {
            found.append("the kernel \(kernel) is too old. Install Linux 5.10 or newer")
        }
        if let modules = values["lacks"] {
            found.append(
                "the kernel lacks \(modules.joined(separator: ", ")). Install the distribution's standard kernel")
        }
        if let free = values["free"]?.last.flatMap({ Int($0) }), free < Limits.freeKiB, !isMember {
            found.append("/var/lib has \(free >> 10) MiB free. Provide at least 2 GiB")
        }
        return found
    }
}
