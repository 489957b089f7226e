import APIClient
import Glibc
import GoTemplate
import Platform

/// `SOURCE:TARGET:COMMAND`: a template, the file that it becomes, and what makes others read that anew.
struct TemplateTarget: Sendable {
    /// For the result on standard output.
    static let standardOutput = "-"

    let source: String
    let path: String
    let command: String?

    /// - Throws: `UsageError` where a part is missing.
    init(_ text: String) throws(UsageError) {
        let parts = text.split(byte: ":", maxSplits: 2, omittingEmptySubsequences: false).map(String.init)
        guard parts.count > 1, !parts[0].isEmpty, !parts[1].isEmpty else {
            throw UsageError("a template is written SOURCE:TARGET or SOURCE:TARGET:COMMAND, not '\(text)'")
        }
        (source, path) = (parts[0], parts[1])
        command = parts.count > 2 && !parts[2].trimmed.isEmpty ? parts[2] : nil
    }

    /// - Throws: `Failure` that names the file, and the place in it.
    func template() throws(Failure) -> TextTemplate {
        do {
            return try TextTemplate(SavedText(Files.read(source, limit: TextTemplate.Limits.source)).text, .file)
        } catch let error as SystemError {
            throw Failure("\(source): \(error.reason)")
        } catch {
            throw Failure("\(source), \(error)")
        }
    }

    /// Makes the file hold the text: all of it or nothing, with the owner and mode that the file has.
    ///
    /// - Returns: false if it held that before.
    func write(_ text: String) throws(Failure) -> Bool {
        let bytes = Array(text.utf8)
        // What a link points to is replaced, not the link.
        let resolved = realpath(self.path, nil)
        defer { free(resolved) }
        let path = resolved.map { String(cString: $0) } ?? self.path
        var status = stat()
        let former = stat(path, &status) == 0 ? status : nil
        if let former, former.st_mode & S_IFMT != S_IFREG { throw Failure("\(path) is not a regular file") }
        do {
            if former != nil, try Files.read(path, limit: TextTemplate.Limits.output) == bytes { return false }
            try Self.replace(path, with: bytes, like: former)
        } catch {
            throw Failure("\(path): \(error.reason)")
        }
        return true
    }

    private static func replace(_ path: String, with bytes: [UInt8], like former: stat?) throws(SystemError) {
        let temporary = "\(path).\(Identifier.randomHex(bytes: 6)).tmp"
        do {
            let file = try Files.open(temporary, O_WRONLY | O_CREAT | O_EXCL, mode: former == nil ? 0o644 : 0o600)
            if let former {
                // Only root can give a file away. Others own what they may replace.
                _ = fchown(file.rawValue, former.st_uid, former.st_gid)
                try checked(fchmod(file.rawValue, former.st_mode & 0o7777), "fchmod", path)
            }
            try Files.write(file.rawValue, bytes, path)
            try checked(fsync(file.rawValue), "fsync", path)
            try Files.rename(temporary, to: path)
        } catch {
            try? Files.unlink(temporary)
            throw error
        }
        try Files.syncDirectory(Files.parent(of: path))
    }
}
