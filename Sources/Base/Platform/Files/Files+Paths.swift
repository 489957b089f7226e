internal import Glibc

extension Files {
    /// The absolute path without symbolic links (realpath(3)); nil if the file does not exist, or that path is not UTF-8.
    public static func resolved(_ path: String) -> String? {
        guard let found = realpath(path, nil) else { return nil }
        defer { free(found) }
        return String(validatingCString: found)
    }

    /// Whether a path is a directory itself or lies below it. Both are absolute and end without a slash. No file is read.
    public static func isWithin(_ path: String, _ directory: String) -> Bool {
        directory == "/" || path.hasSameBytes(as: directory) || path.hasPrefix(bytes: directory + "/")
    }
}
