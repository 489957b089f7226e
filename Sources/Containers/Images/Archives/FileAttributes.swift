import CArchive
import CLinux
import Glibc
public import Platform

/// Owner, mode and extended attributes of files, as far as they belong to an image.
public enum FileAttributes {
    private static let limit = 64 << 10

    /// Other attributes belong to the host or to overlayfs.
    public static func isKept(_ name: String) -> Bool { name == "security.capability" || name.hasPrefix("user.") }

    /// The extended attributes of an open file.
    public static func of(_ file: Int32, where isKept: (String) -> Bool = isKept) -> [(name: String, value: [UInt8])] {
        guard flistxattr(file, nil, 0) > 0 else { return [] }
        var names = [UInt8](repeating: 0, count: limit)
        let size = names.withUnsafeMutableBytes { buffer in
            flistxattr(file, buffer.baseAddress?.assumingMemoryBound(to: CChar.self), buffer.count)
        }
        guard size > 0 else { return [] }
        return names[..<size].split(separator: 0).compactMap { bytes in
            let name = String(decoding: bytes, as: UTF8.self)
            guard isKept(name) else { return nil }
            var value = [UInt8](repeating: 0, count: limit)
            let count = fgetxattr(file, name, &value, value.count)
            return count < 0 ? nil : (name, Array(value[..<count]))
        }
    }

    /// Gives a file or directory the owner, the mode and the attributes of another. The owner first: chown(2) takes set-id bits and
    /// capabilities away.
    public static func copy(from source: Int32, to target: Int32) throws(SystemError) {
        var status = stat()
        try checked(fstat(source, &status), "fstat")
        try checked(fchown(target, status.st_uid, status.st_gid), "fchown")
        try checked(fchmod(target, status.st_mode & 0o7777), "fchmod")
        for (name, value) in of(source) where fsetxattr(target, name, value, value.count, 0) != 0 && errno != ENOTSUP {
            throw SystemError.last("fsetxattr", name)
        }
    }
}
