internal import Glibc

extension Files {
    /// The names in an open directory as they are on disk, each with its NUL, without `.` and `..`, sorted. The descriptor stays
    /// open.
    public static func names(in directory: Int32) throws(SystemError) -> [[CChar]] {
        // A description of its own: two readers of one would share their place.
        let opened = try checked(openat(directory, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC), "openat", ".")
        guard let stream = fdopendir(opened) else {
            let error = SystemError.last("fdopendir", ".")
            close(opened)
            throw error
        }
        defer { closedir(stream) }
        var names: [[CChar]] = []
        while let entry = readdir(stream) {
            let offset = MemoryLayout<dirent>.offset(of: \dirent.d_name) ?? 19
            let name = UnsafeRawPointer(entry).advanced(by: offset).assumingMemoryBound(to: CChar.self)
            if strcmp(name, ".") == 0 || strcmp(name, "..") == 0 { continue }
            names.append(Array(UnsafeBufferPointer(start: name, count: strlen(name) + 1)))
        }
        return names.sorted { strcmp($0, $1) < 0 }
    }
}
