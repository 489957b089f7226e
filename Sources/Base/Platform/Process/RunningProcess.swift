internal import Glibc

/// A process of this machine as /proc shows it.
public struct RunningProcess: Sendable {
    public let pid: Int32
    /// Its command line; the first one is the program as it was called.
    public let arguments: [String]

    /// Nil if it has ended, or is a thread of the kernel.
    public init?(pid: Int32) {
        guard let line = try? Files.read("/proc/\(pid)/cmdline"), !line.isEmpty else { return nil }
        self.pid = pid
        arguments = line.split(separator: 0, omittingEmptySubsequences: false).map {
            String(decoding: $0, as: UTF8.self)
        }
    }

    /// Every process that this one can see.
    public static func all() -> [RunningProcess] {
        ((try? Files.list("/proc")) ?? []).compactMap { Int32($0) }.compactMap { RunningProcess(pid: $0) }
    }

    /// The argument after `flag`.
    public func value(of flag: String) -> String? {
        guard let place = arguments.firstIndex(of: flag), place + 1 < arguments.count else { return nil }
        return arguments[place + 1]
    }

    /// Whether its paths mean the same files as those of this process.
    public var sharesMounts: Bool {
        guard let theirs = Self.link("/proc/\(pid)/ns/mnt") else { return false }
        return theirs == Self.link("/proc/self/ns/mnt")
    }

    /// The inodes of the sockets that it has open.
    public var sockets: Set<UInt64> {
        let targets = ((try? Files.list("/proc/\(pid)/fd")) ?? []).compactMap { Self.link("/proc/\(pid)/fd/\($0)") }
        let prefix = "socket:["
        return Set(targets.filter { $0.hasPrefix(prefix) }.compactMap { UInt64($0.dropFirst(prefix.count).dropLast()) })
    }

    private static func link(_ path: String) -> String? {
        var buffer = [UInt8](repeating: 0, count: 256)
        let count = readlink(path, &buffer, buffer.count)
        return count > 0 ? String(decoding: buffer.prefix(count), as: UTF8.self) : nil
    }
}
