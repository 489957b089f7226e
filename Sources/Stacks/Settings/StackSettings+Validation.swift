package import APIClient
import Compose
package import Model
import Platform

extension StackSettings {
    /// Bounds of the settings.
    package enum Limits {
        package static let bytes = 1 << 20
        package static let valueBytes = 64 << 10
        package static let seconds = 5...(365 * 86_400)
    }

    /// - Throws: `Failure` that names the wrong setting.
    package func validate() throws(Failure) {
        guard Stack.isName(id), preview.map({ Stack.isName($0.parent) }) ?? true else {
            throw Failure("that is no name of a stack")
        }
        for (name, variable) in [variables, previewVariables].joined() {
            guard Self.isVariableName(name) else {
                throw Failure(
                    "the name of a variable has letters, digits and '_', and no digit at first, not '\(name.prefix(80))'"
                )
            }
            guard variable.value.utf8.count <= Limits.valueBytes, !variable.value.utf8.contains(0),
                !(variable.isSecret && variable.value.isEmpty)
            else {
                throw Failure(
                    "the value of \(name) must be text of up to \(Limits.valueBytes >> 10) KiB, and a secret cannot be empty"
                )
            }
        }
        if let wrong = [branch, preview?.branch].compactMap(\.self).first(where: { !Self.isBranch($0) }) {
            throw Failure("'\(wrong.prefix(80))' is no name of a branch")
        }
        guard [previewSeconds, upstream?.intervalSeconds].allSatisfy({ $0.map(Limits.seconds.contains) ?? true }) else {
            throw Failure("times must be from 5 seconds to a year")
        }
        guard
            labels.keys.allSatisfy({
                !$0.isEmpty && !$0.hasPrefix(bytes: "com.docker.") && !$0.hasPrefix(bytes: "martlet.")
            })
        else {
            throw Failure("the labels of a stack cannot begin with 'com.docker.' or 'martlet.'")
        }
        guard let upstream else { return }
        guard ["https://", "http://"].contains(where: { upstream.url.hasPrefix(bytes: $0) }),
            upstream.url.utf8.allSatisfy({ (33...126).contains($0) })
        else { throw Failure("a stack can follow only a repository at an https:// or http:// address") }
    }

    private static func isVariableName(_ name: String) -> Bool {
        (1...128).contains(name.utf8.count) && name.utf8.first?.isDigit == false
            && name.utf8.allSatisfy { $0.isAlphanumeric || $0 == UInt8(ascii: "_") }
    }

    /// Whether git reads the text as one branch, and not as an option or a pattern (git-check-ref-format(1)).
    package static func isBranch(_ name: String) -> Bool {
        (1...200).contains(name.utf8.count) && !name.hasPrefix(bytes: "-") && name.cut(bytes: "..").after == nil
            && name.utf8.allSatisfy { $0 > 32 && $0 != 127 && !"~^:?*[\\".utf8.contains($0) }
    }
}
