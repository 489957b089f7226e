import APIClient
import Glibc
import Platform

/// The passphrase of an encrypted backup. It is no argument, so that it does not appear in process lists.
enum BackupPassphrase {
    static let variable = "CLUSTER_BACKUP_PASSPHRASE"

    private static let maximumBytes = 64 << 10

    /// The content of `--passphrase-file` or of the environment variable; nil if there is neither.
    ///
    /// - Parameter keepsMark: whether a byte-order mark counts as a part of it, as it did up to version 0.3.0.
    static func given(_ arguments: Arguments, in session: Session, keepsMark: Bool = false) throws -> [UInt8]? {
        let bytes: [UInt8]
        let source: String
        if let path = arguments.value("passphrase-file") {
            // The file may be a random key, and no text.
            let content = try Upload(path: path).bytes(upTo: maximumBytes + 1)
            if !keepsMark, SavedText.isUTF16(content) { throw Failure("\(path): \(SavedText.Mistake.utf16)") }
            bytes = keepsMark ? content : Array(SavedText.withoutMark(content))
            source = path
        } else if let text = session.environment[variable] {
            bytes = Array(text.utf8)
            source = "$\(variable)"
        } else {
            return nil
        }
        guard bytes.count <= maximumBytes else { throw Failure("\(source) is too long for a passphrase") }
        // Editors and `echo` end a line.
        let end = bytes.lastIndex { $0 != UInt8(ascii: "\n") && $0 != UInt8(ascii: "\r") }
        // An empty one would protect nothing, and nobody means it.
        guard let end else { throw Failure("\(source) does not contain a passphrase") }
        return Array(bytes[...end])
    }

    /// Asks the person at the terminal, for a new passphrase twice.
    static func ask(isNew: Bool) throws -> [UInt8] {
        guard Terminal.isInteractive(STDIN_FILENO) else {
            throw Failure(
                "there is no terminal to ask for the passphrase on",
                hint: "Use --passphrase-file FILE or $\(variable).")
        }
        guard let typed = Terminal.readSecret("Passphrase: "), !typed.isEmpty else {
            throw Failure("no passphrase entered")
        }
        guard !isNew || Terminal.readSecret("Repeat the passphrase: ") == typed else {
            throw Failure("the passphrases differ")
        }
        return Array(typed.utf8)
    }
}
