import Glibc
import Platform

/// The value of `--chmod`: an octal number, or clauses as chmod(1) takes them, such as `u=rwX,go-w`.
package struct ModeChange: Sendable, Equatable {
    private struct Operation: Sendable, Equatable {
        /// The bits that belong to the users before the operator.
        var mask: mode_t
        /// `+`, `-` or `=`.
        var sign: Unicode.Scalar
        var letters: [Unicode.Scalar] = []
    }

    private static let users: [Unicode.Scalar: mode_t] = ["u": 0o4700, "g": 0o2070, "o": 0o1007, "a": 0o7777]

    /// As it was written.
    package let text: String
    private var octal: mode_t?
    private var operations: [Operation] = []

    /// Nil if the text is neither form.
    package init?(_ text: String) {
        self.text = text
        if text.utf8.allSatisfy(\.isDigit) {
            guard let bits = mode_t(text, radix: 8), bits <= 0o7777 else { return nil }
            octal = bits
            return
        }
        for clause in text.split(byte: ",", omittingEmptySubsequences: false).map(\.unicodeScalars) {
            let users = clause.prefix { Self.users[$0] != nil }
            let mask: mode_t = users.isEmpty ? 0o7777 : users.reduce(0) { $0 | (Self.users[$1] ?? 0) }
            let first = operations.count
            for character in clause.dropFirst(users.count) {
                if "+-=".unicodeScalars.contains(character) {
                    operations.append(Operation(mask: mask, sign: character))
                } else if operations.count > first, "rwxXstugo".unicodeScalars.contains(character) {
                    operations[operations.count - 1].letters.append(character)
                } else {
                    return nil
                }
            }
            guard operations.count > first else { return nil }
        }
    }

    /// The new permission bits of a file.
    ///
    /// - Parameter mode: `st_mode`, with the file's type.
    func applied(to mode: mode_t) -> mode_t {
        if let octal { return octal }
        return operations.reduce(mode & 0o7777) { current, operation in
            let named = operation.letters.reduce(0) {
                $0 | Self.bits($1, current, isDirectory: mode & S_IFMT == S_IFDIR)
            }
            let bits = named & operation.mask
            switch operation.sign {
            case "+": return current | bits
            case "-": return current & ~bits
            default: return (current & ~operation.mask) | bits
            }
        }
    }

    private static func bits(_ letter: Unicode.Scalar, _ current: mode_t, isDirectory: Bool) -> mode_t {
        switch letter {
        case "r": 0o444
        case "w": 0o222
        case "x": 0o111
        case "X": isDirectory || current & 0o111 != 0 ? 0o111 : 0
        case "s": 0o6000
        case "t": 0o1000
        case "u": ((current >> 6) & 7) * 0o111
        case "g": ((current >> 3) & 7) * 0o111
        default: (current & 7) * 0o111
        }
    }
}
