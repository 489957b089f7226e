import CLinux
public import DockerAPI
import Glibc
import Platform

/// The files that a container's output is kept in. conmon writes the one at `path`. Rotation keeps older ones beside it with a
/// number behind the name, 1 for the newest of them.
public struct ContainerLog: Sendable {
    let path: String
    let time: any TimeSource

    /// Reads the wanted lines, oldest first.
    ///
    /// - Parameter hasEnded: asked while following: whether the container writes no more.
    public func cursor(
        _ options: LogOptions, hasEnded: @escaping @Sendable () async -> Bool
    ) -> ContainerLogCursor {
        ContainerLogCursor(log: self, options: options, hasEnded: hasEnded)
    }

    func path(ofAge age: Int) -> String { age == 0 ? path : "\(path).\(age)" }

    /// All files, the newest first.
    func open() throws(SystemError) -> [LogFile] {
        var files: [LogFile] = []
        // A rotation that was cut short leaves one number out.
        var missing = 0
        var age = 0
        while missing < 2, age <= LogLimits.maximumFiles {
            if let file = try LogFile(path(ofAge: age)) {
                // Two names of one file: a rotation is under way.
                if !files.contains(where: { $0.inode == file.inode }) { files.append(file) }
                missing = 0
            } else {
                missing += 1
            }
            age += 1
        }
        return files
    }

    /// The file that conmon began after this one; nil while this one is the newest. Where rotation has removed this one, the oldest
    /// that is left.
    func file(after file: LogFile) throws(SystemError) -> LogFile? {
        guard LogFile.inode(path) != file.inode else { return nil }
        let files = try open()
        guard let place = files.firstIndex(where: { $0.inode == file.inode }) else { return files.last }
        return place > 0 ? files[place - 1] : nil
    }
}

/// One open file of a log. It can be read to its end after rotation has removed its name, and until it is closed no other file has
/// its inode number.
final class LogFile: Sendable {
    private let descriptor: Descriptor
    let inode: UInt64

    /// Nil if there is no such file.
    init?(_ path: String) throws(SystemError) {
        do { descriptor = try Files.open(path, O_RDONLY) } catch {
            guard error.errno == ENOENT else { throw error }
            return nil
        }
        var status = stat()
        try checked(fstat(descriptor.rawValue, &status), "fstat", path)
        inode = UInt64(status.st_ino)
    }

    static func inode(_ path: String) -> UInt64? {
        var status = stat()
        return stat(path, &status) == 0 ? UInt64(status.st_ino) : nil
    }

    func size() throws(SystemError) -> Int64 {
        var status = stat()
        try checked(fstat(descriptor.rawValue, &status), "fstat", "a log")
        return Int64(status.st_size)
    }

    /// Where the file's bytes begin: rotation may have cut off the first ones (`LogRotation.trim`). File systems that cannot tell say 0.
    func start() -> Int64 { max(0, cl_first_data(descriptor.rawValue)) }

    /// Fewer bytes at the end of the file, none behind it.
    func read(at offset: Int64, upTo limit: Int) throws(SystemError) -> [UInt8] {
        var failure: Int32 = 0
        let bytes = [UInt8](unsafeUninitializedCapacity: limit) { buffer, count in
            let result = pread(descriptor.rawValue, buffer.baseAddress, limit, off_t(offset))
            count = max(0, result)
            failure = result == -1 ? errno : 0
        }
        if failure != 0 { throw SystemError(errno: failure, call: "pread", subject: "a log") }
        return bytes
    }
}
