internal import CLinux
internal import Glibc

/// The mounts that this process sees (proc(5), /proc/self/mountinfo).
public enum Mounts {
    /// One mount.
    public struct Entry: Sendable, Equatable {
        public let point: String
        /// The type of its file system, such as `ext4` or `fuse.sshfs`.
        public let type: String

        public init(point: String, type: String) {
            self.point = point
            self.type = type
        }
    }

    /// All mounts. Of two on one point, the later one is on top.
    public static func all() throws(SystemError) -> [Entry] { entries(mountinfo: try mountinfo()) }

    private static func mountinfo() throws(SystemError) -> [UInt8] {
        try Files.read("/proc/self/mountinfo", limit: 64 << 20)
    }

    /// The mount points below a directory, the deepest first, so that they can be detached in this order.
    public static func below(_ directory: String) throws(SystemError) -> [String] {
        points(below: directory, mountinfo: try mountinfo())
    }

    /// Mounts a tmpfs for secrets, which is never swapped out where the kernel can promise that (6.4 and later).
    public static func mountMemory(at path: String, options: String) throws(SystemError) {
        let flags = UInt(MS_NOSUID) | UInt(MS_NODEV)
        if cl_mount("tmpfs", path, "tmpfs", flags, options + ",noswap") == 0 { return }
        guard errno == EINVAL else { throw SystemError.last("mount", path) }
        try checked(cl_mount("tmpfs", path, "tmpfs", flags, options), "mount", path)
    }

    /// Whether another file system than that of its parent is mounted on a directory.
    public static func isMountPoint(_ path: String) -> Bool {
        var (own, parent) = (stat(), stat())
        return stat(path, &own) == 0 && stat(Files.parent(of: path), &parent) == 0 && own.st_dev != parent.st_dev
    }

    /// Attaches a detached mount of a directory or file. The mount point is created.
    public static func attach(_ mount: borrowing Descriptor, at target: String) throws(SystemError) {
        if Files.isDirectory("/proc/self/fd/\(mount.rawValue)") {
            try Files.createDirectories(target)
        } else {
            try Files.createDirectories(Files.parent(of: target))
            _ = try Files.open(target, O_RDONLY | O_CREAT)
        }
        try checked(cl_attach_mount(mount.rawValue, target), "move_mount", target)
    }

    /// Detaches a mount, also while it is in use. Does nothing if nothing is mounted.
    public static func detach(_ path: String) throws(SystemError) {
        if cl_umount2(path, Int32(MNT_DETACH)) == 0 || errno == EINVAL || errno == ENOENT { return }
        throw SystemError.last("umount2", path)
    }

    static func entries(mountinfo: [UInt8]) -> [Entry] {
        mountinfo.split(separator: UInt8(ascii: "\n")).compactMap { line in
            let fields = line.split(separator: UInt8(ascii: " "))
            guard fields.count >= 6 else { return nil }
            let type = fields.dropFirst(6).drop { $0 != [UInt8(ascii: "-")] }.dropFirst().first
            return Entry(point: unescape(fields[4]), type: unescape(type ?? []))
        }
    }

    static func points(below directory: String, mountinfo: [UInt8]) -> [String] {
        let paths = entries(mountinfo: mountinfo).map(\.point).filter { $0.hasPrefix(bytes: directory + "/") }
        // Of two mounts on one point the later one is on top.
        return paths.reversed().sorted { $0.utf8.count > $1.utf8.count }
    }

    /// The kernel writes space, tab, newline and backslash as `\` and three octal digits.
    private static func unescape(_ field: ArraySlice<UInt8>) -> String {
        var bytes: [UInt8] = []
        var rest = field
        while let byte = rest.popFirst() {
            let digits = rest.prefix(3)
            if byte == UInt8(ascii: "\\"), digits.count == 3, digits.allSatisfy({ (48...55).contains($0) }) {
                bytes.append(UInt8(truncatingIfNeeded: digits.reduce(0) { $0 * 8 + Int($1 - 48) }))
                rest = rest.dropFirst(3)
            } else {
                bytes.append(byte)
            }
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}
