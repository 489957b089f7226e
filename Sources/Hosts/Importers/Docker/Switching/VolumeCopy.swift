import APIClient
import HTTP
import Platform

/// A volume whose files are copied, to the cluster or back to Docker.
///
/// rsync never writes to a volume's folder `_data`, but to a staging folder beside it, which is renamed when it is complete. The
/// scripts hold a lock, because the rsync of an interrupted run may still be running.
struct VolumeCopy: Codable, Sendable, Hashable {
    enum Direction { case toCluster, toDocker }

    /// The name of Docker's host.
    var host: String
    var name: String
    /// The volume's name in the cluster.
    var newName: String
    /// The slots of services that use this copy.
    var slots: [String] = []

    var shortName: String { Self.isAnonymous(name) ? String(name.prefix(12)) : name }

    static func isAnonymous(_ name: String) -> Bool {
        name.utf8.count == 64 && name.utf8.allSatisfy(\.isLowercaseHexDigit)
    }

    /// Whether a volume is a folder of its engine. Other volumes mount data that is kept elsewhere. Docker's option `size` is a quota.
    static func isPlain(_ volume: JSONValue) -> Bool {
        volume.string("Driver") == "local" && volume.members("Options").keys.allSatisfy { $0 == "size" }
    }

    /// Enters the parent of the folder `$1` and takes the lock.
    private static let prelude = #"cd "${1%/_data}"; exec 9>import.lock; flock 9"# + "\n"

    /// Copies the folder or URL `$2`; `$3` is `last` if the source stands still.
    ///
    /// rsync compares sizes and times, but a write through a memory map, or within one tick of the clock, changes neither. So an
    /// early copy gives recently changed files a wrong time, and the next one copies them again. Status 24 means that files vanished.
    private static let receiver = #"""
        recent=$(($(date +%s) - 120))
        rsync -aHAX --sparse --numeric-ids --delete --modify-window=-1 -- "$2/" import/ || [ "$?$3" = 24early ]
        [ "$3" = last ] || find import -type f -newermt "@$recent" -exec touch -m -d @1 {} +
        sync -f import
        """#

    /// Has the receiver's rsync talk to standard input and output.
    private static let tunnel = #"""
        exec 3<&0 4>&1 >&2
        export RSYNC_CONNECT_PROG='{ cat <&3 4>&- 9>&-; kill $$ 2>/dev/null; } & exec cat >&4'

        """#

    /// Offers the folder `$1` for reading on standard input and output.
    private static let sender = #"""
        settings=$(mktemp); trap 'rm -f "$settings"' EXIT
        printf '%s\n' '[volume]' 'path = %VOLUME%' 'uid = 0' 'gid = 0' 'use chroot = yes' 'numeric ids = yes' >"$settings"
        VOLUME=$1 rsync --server --daemon --config="$settings" --log-file=/dev/null .
        """#

    /// The bytes that the volume takes on its disk.
    func size(_ direction: Direction, on pair: HostPair) async throws -> Int64 {
        let source = try await end(direction == .toCluster ? .toDocker : .toCluster, pair)
        // du fails if a file vanishes, and still prints the sum.
        return try await source.shell.numbers("measure \(self)", #"cd "$1"; du -sB1 . || true"#, [source.folder]).first
            ?? 0
    }

    /// Checks that the copy fits. A full disk would also harm the application that still runs.
    func checkRoom(_ direction: Direction, on pair: HostPair) async throws {
        let (target, size) = (try await end(direction, pair), try await size(direction, on: pair))
        let room = try await target.shell.numbers(
            "check the free space for \(self)",
            #"cd "${1%/_data}"; df -B1 --output=avail .; [ ! -d import ] || du -sB1 import || true"#,
            [target.folder])
        guard room.map(Double.init).reduce(0, +) > Double(size) * 1.1 else {
            throw Failure("there is not enough space for a copy of \(self), which has \(size >> 20) MiB")
        }
    }

    /// Brings the staging folder up to date.
    func copy(_ direction: Direction, on pair: HostPair, isLast: Bool) async throws {
        let source = try await end(direction == .toCluster ? .toDocker : .toCluster, pair)
        let (target, pass) = (try await end(direction, pair), isLast ? "last" : "early")
        if pair.names.isSameMachine {
            try await target.shell.run(
                "copy \(self)", Self.prelude + Self.receiver, [target.folder, source.folder, pass])
            return
        }
        let sender = try await source.shell.start(Self.sender, [source.folder])
        let receiver = try await target.shell.start(
            Self.tunnel + Self.prelude + Self.receiver, [target.folder, "rsync://source/volume", pass])
        await HTTPProxy.splice(sender.stream, receiver.stream)
        sender.stream.close()
        guard await receiver.child.wait().isSuccess else { throw Failure("cannot copy \(self): rsync has failed") }
    }

    /// Makes the staging folder the volume's data, unless an earlier run has done so. The kernel refuses the rename if the cluster's
    /// volume contains a file. Docker's data is kept beside the new data.
    func place(_ direction: Direction, on pair: HostPair) async throws {
        let target = try await end(direction, pair)
        let script = #"""
            if [ -d import ]; then
                [ "$2" = refuse ] || [ ! -d _data ] || mv -T _data "_data.$(date +%Y%m%d-%H%M%S)"
                touch import.placed
                mv -T import _data
                sync -f .
            fi
            ls import.placed >/dev/null
            """#
        try await target.shell.run(
            "put the copy of \(self) in place", Self.prelude + script,
            [target.folder, direction == .toCluster ? "refuse" : "keep"])
    }

    /// The volume that receives the files in this direction.
    private func end(_ direction: Direction, _ pair: HostPair) async throws -> (shell: Shell, folder: String) {
        let (side, name) = direction == .toCluster ? (pair.martlet, newName) : (pair.docker, name)
        let volume = try await side.engine.find("volumes", name) ?? .null
        let folder = volume.string("Mountpoint")
        guard Self.isPlain(volume), folder.hasPrefix(bytes: "/"), folder.hasSuffix("/_data") else {
            let owner = direction == .toCluster ? "the node \(pair.names.node)" : "Docker on \(host)"
            throw Failure("\(owner) has no local volume \(name)")
        }
        return (side.shell, folder)
    }
}

extension VolumeCopy: CustomStringConvertible {
    var description: String { "the volume \(shortName) of \(host)" }
}
