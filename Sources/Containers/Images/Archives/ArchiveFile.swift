import CArchive

/// Archives among other files.
public enum ArchiveFile {
    /// Whether a file is a tar archive, compressed or not. Blocks.
    public static func isArchive(_ path: String) -> Bool {
        withPlainNames {
            do {
                var reader = try ArchiveReader(path: path, subject: path)
                return try reader.next() != nil
            } catch {
                return false
            }
        }
    }
}
