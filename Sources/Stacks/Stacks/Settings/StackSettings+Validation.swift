package import APIClient
import Compose
import DockerAPI
package import Model
import Platform
import RouteLabels

extension StackSettings {
    /// Bounds of the settings.
    package enum Limits {
        package static let bytes = 1 << 20
        package static let valueBytes = 64 << 10
        package static let seconds = 5...(365 * 86_400)
    }

    /// - Throws: `Failure` that names the wrong setting.
    package func validate() throws(Failure) {
        guard Stack.isName(id), isolatedFrom.map(Stack.isName) ?? true else {
            throw Failure("invalid stack name")
        }
        for (name, variable) in [variables, previewVariables].joined() {
            guard Self.isVariableName(name) else {
                throw Failure(
                    "the name of a variable has letters, digits and '_', and does not begin with a digit, not '\(name.prefix(80))'"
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
            throw Failure("'\(wrong.prefix(80))' is not a valid branch name")
        }
        guard [previewSeconds, upstream?.intervalSeconds].allSatisfy({ $0.map(Limits.seconds.contains) ?? true }) else {
            throw Failure("times must be from 5 seconds to a year")
        }
        guard
            labels.keys.allSatisfy({
                !$0.isEmpty && !$0.hasPrefix(bytes: "com.docker.") && !$0.hasPrefix(bytes: Label.namespace)
            })
        else {
            throw Failure("the labels of a stack cannot begin with 'com.docker.' or 'martlet.'")
        }
        let names = folder?.split(byte: "/", omittingEmptySubsequences: false) ?? []
        guard names.allSatisfy({ !["", ".", ".."].contains($0) && $0.utf8.allSatisfy { $0 >= 32 } }) else {
            throw Failure("the directory must be a path in the repository, such as apps/web")
        }
        guard imageWebhookSecret.map({ (20...200).contains($0.utf8.count) }) ?? true else {
            throw Failure("the secret of a webhook must have 20 to 200 characters")
        }
        try upstream.map(Self.validate)
        try previewOptions.map(Self.validate)
        guard let staging else { return }
        try Self.validate(staging.options)
        guard preview == nil, previewSeconds == nil else {
            throw Failure("a staging stack cannot have or be a preview")
        }
        if let host = staging.host, RouteHost(host)?.isPattern != false {
            throw Failure("invalid host name '\(host.prefix(80))'. Use one such as staging.example.com")
        }
    }

    private static func validate(_ options: PreviewOptions) throws(Failure) {
        if let name = (options.shared + [options.auth].compactMap(\.self)).first(where: {
            !isVariableName($0) && !ObjectName.isValid($0)
        }) {
            throw Failure("'\(name.prefix(80))' is not a valid variable or secret name")
        }
        if let time = options.sleep, ServiceSleep.time(time) == nil {
            throw Failure("previews can sleep after \(ServiceSleep.timeRange), not '\(time.prefix(60))'")
        }
        guard let words = options.allow?.split(byte: ",").map({ String($0).trimmed }) else { return }
        do { _ = try RouteValue.ranges(words.isEmpty ? [""] : words) } catch { throw Failure(error.description) }
    }

    private static func validate(_ upstream: Upstream) throws(Failure) {
        guard GitAddress(upstream.url) != nil else {
            throw Failure(
                "a stack can follow a repository at an https://, http:// or ssh:// address, or at USER@HOST:PATH")
        }
        guard upstream.tags.map({ isBranch($0.filter { !"*?[".contains($0) } + "x") }) ?? true else {
            throw Failure("the pattern of tags must be a name with * and ?, such as v*")
        }
        guard upstream.apiURL == nil || upstream.apiURL.flatMap(GitHostAPI.kind(at:)) != nil else {
            throw Failure(
                "the API of the git host must be https://api.github.com, or end in /api/v3 (GitHub), /api/v4 (GitLab) or /api/v1 (Gitea)"
            )
        }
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
