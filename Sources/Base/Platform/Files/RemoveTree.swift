import Glibc

/// Removes `name` in the directory and all that is under it, following no symbolic link.
public func removeTree(in directory: Int32, _ name: [CChar]) throws(SystemError) {
    if unlinkat(directory, name, 0) == 0 || errno == ENOENT { return }
    guard errno == EISDIR || errno == EPERM else { throw SystemError.last("unlinkat", label(name)) }
    let flags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC
    let opened = try checked(openat(directory, name, flags), "openat", label(name))
    guard let stream = fdopendir(opened) else {
        close(opened)
        throw SystemError.last("fdopendir", label(name))
    }
    defer { closedir(stream) }
    while let entry = readdir(stream) {
        let child = withUnsafePointer(to: &entry.pointee.d_name) { pointer in
            pointer.withMemoryRebound(to: CChar.self, capacity: 256) { text in
                Array(UnsafeBufferPointer(start: text, count: strlen(text) + 1))
            }
        }
        let name = label(child)
        if name == "." || name == ".." { continue }
        try removeTree(in: opened, child)
    }
    try checked(unlinkat(directory, name, Int32(AT_REMOVEDIR)), "rmdir", label(name))
}

/// Removes the file or directory at `path` and all under it, following no symbolic link.
public func removeTree(_ path: String) throws(SystemError) {
    try removeTree(in: AT_FDCWD, Array(path.utf8CString))
}

private func label(_ name: [CChar]) -> String {
    String(decoding: name.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
}
