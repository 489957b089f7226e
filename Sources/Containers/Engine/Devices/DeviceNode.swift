import CLinux
import Glibc
import Platform

/// A device file as the OCI runtime makes it in a container (config-linux.md, "Devices").
struct DeviceNode: Codable, Equatable {
    /// Files that one mapping may bring: a folder may hold many.
    static let limit = 4_096

    /// `c` or `b`.
    var type: String
    var path: String
    var major: Int64
    var minor: Int64
    /// Permission bits.
    var fileMode: UInt32
    var uid: UInt32
    var gid: UInt32

    /// The device at a path of the host, to be at another in the container. Nil if there is something else.
    init?(_ hostPath: String, as path: String) {
        var status = stat()
        guard stat(hostPath, &status) == 0 else { return nil }
        switch status.st_mode & S_IFMT {
        case S_IFCHR: type = "c"
        case S_IFBLK: type = "b"
        default: return nil
        }
        self.path = path
        major = Int64(cl_major(UInt64(status.st_rdev)))
        minor = Int64(cl_minor(UInt64(status.st_rdev)))
        fileMode = status.st_mode & 0o7777
        uid = status.st_uid
        gid = status.st_gid
    }

    /// The device at a path, or all devices in a folder and below. Blocks.
    static func all(at hostPath: String, as path: String) throws(EngineError) -> [DeviceNode] {
        if let node = DeviceNode(hostPath, as: path) { return [node] }
        let missing = EngineError(
            .notFound,
            "error gathering device information while adding custom device \"\(hostPath.prefix(200))\": "
                + (Files.exists(hostPath) ? "not a device node" : "no such file or directory"))
        guard Files.isDirectory(hostPath) else { throw missing }
        let nodes = below(hostPath, as: path)
        if nodes.isEmpty { throw missing }
        return nodes
    }

    /// All devices of the host but those that each container has of its own.
    static func ofHost() -> [DeviceNode] {
        let own = ["/dev/pts", "/dev/shm", "/dev/fd", "/dev/mqueue", "/dev/console", "/dev/ptmx", "/dev/tty"]
        return below("/dev", as: "/dev") { own.contains($0) || $0.hasPrefix("/dev/.") }
    }

    private static func below(
        _ folder: String, as target: String, besides isLeftOut: (String) -> Bool = { _ in false }
    ) -> [DeviceNode] {
        var nodes: [DeviceNode] = []
        var folders = [(folder, target)]
        while let (folder, target) = folders.popLast(), nodes.count < limit {
            for name in ((try? Files.list(folder)) ?? []).sorted() {
                let path = "\(folder)/\(name)"
                if isLeftOut(path) { continue }
                var status = stat()
                // Links are made by those who need them.
                guard lstat(path, &status) == 0, status.st_mode & S_IFMT != S_IFLNK else { continue }
                if status.st_mode & S_IFMT == S_IFDIR {
                    folders.append((path, "\(target)/\(name)"))
                } else if let node = DeviceNode(path, as: "\(target)/\(name)") {
                    nodes.append(node)
                }
            }
        }
        return nodes
    }
}
