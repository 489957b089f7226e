import Engine
import Glibc
import HTTP
import Platform

/// A git repository that `ADD` copies from: `URL#REF:DIRECTORY` or `URL?ref=REF&subdir=DIRECTORY`. Debian's git fetches it.
struct GitRepository: Sendable {
    private enum Limits {
        static let command: Duration = .seconds(1800)
    }

    let url: String
    /// A branch, a tag or a whole commit ID; `HEAD` where none is named.
    let reference: String
    /// Empty for the whole repository.
    let directory: String
    private let settings: GitSettings

    init(_ text: String, _ settings: GitSettings) throws(EngineError) {
        guard text.hasPrefix("https://") || text.hasPrefix("http://") || text.hasPrefix("git://") else {
            throw EngineError(
                .unsupported,
                "ADD of a git repository by SSH is not supported. Use its https:// address: \(text.prefix(200))")
        }
        let parts = text.cut(byte: "#")
        let fragment = (parts.after ?? "").cut(byte: ":")
        let (place, query) = parts.before.cut(byte: "?")
        var (reference, directory) = (String(fragment.before), String(fragment.after ?? ""))
        for field in (query ?? "").split(byte: "&") {
            let (name, value) = field.cut(byte: "=")
            let text = (try? PercentCoding.decode(String(value ?? ""))) ?? ""
            switch name {
            case "ref", "branch", "tag": reference = text
            case "subdir": directory = text
            default:
                throw EngineError(
                    .unsupported, "'\(name.prefix(80))' in the address of a git repository is not supported yet")
            }
        }
        url = String(place)
        self.reference = reference.isEmpty ? "HEAD" : reference
        self.directory = directory
        self.settings = settings
        // git would take it for an option.
        guard !self.reference.hasPrefix("-"), !(url + self.reference).utf8.contains(where: { $0 < 0x20 }) else {
            throw EngineError(.invalid, "invalid git reference: \(reference.prefix(200))")
        }
    }

    /// The ID of the commit that the reference means now.
    func commit() async throws -> String {
        if Self.isCommit(reference) { return reference }
        let lines = try await git(["ls-remote", "--", url, reference, reference + "^{}"]).lines
        var commits: [String: String] = [:]
        for line in lines {
            let (commit, name) = line.cut(byte: "\t")
            if let name, Self.isCommit(commit) { commits[String(name)] = String(commit) }
        }
        // A tag with a text of its own names the commit behind it.
        let names = [reference, "refs/tags/\(reference)^{}", "refs/tags/\(reference)", "refs/heads/\(reference)"]
        guard let found = names.lazy.compactMap({ commits[$0] }).first else {
            throw EngineError(.notFound, "\(publicURL) has no branch, tag or commit \(reference.prefix(200))")
        }
        return found
    }

    /// Writes the files of a commit into a new folder, with those of its submodules.
    func checkOut(_ commit: String, into folder: String) async throws {
        try await git(["init", "--quiet", folder])
        let inside = ["-C", folder, "-c", "advice.detachedHead=false"]
        try await git(inside + ["remote", "add", "origin", url])
        do {
            try await git(inside + ["fetch", "--quiet", "--depth=1", "--no-tags", "origin", commit])
        } catch let error as EngineError where error.code == .runtime {
            // Some servers send only whole branches.
            try await git(inside + ["fetch", "--quiet", "--tags", "origin"])
        }
        try await git(inside + ["checkout", "--quiet", "--detach", commit])
        let hasSubmodules = Files.exists(folder + "/.gitmodules")
        if hasSubmodules {
            let submodules = inside + ["submodule", "--quiet", "update", "--init", "--recursive"]
            do {
                try await git(submodules + ["--depth=1"])
            } catch let error as EngineError where error.code == .runtime {
                try await git(submodules)
            }
        }
        // `.git` may become part of an image.
        guard publicURL != url else { return }
        try await git(inside + ["remote", "set-url", "origin", publicURL])
        if hasSubmodules { try await git(inside + ["submodule", "--quiet", "sync", "--recursive"]) }
    }

    /// The URL without a user name and password.
    var publicURL: String { PrivateURL(url).description }

    private static func isCommit(_ text: some StringProtocol) -> Bool {
        text.utf8.count == 40
            && text.utf8.allSatisfy { $0.isLowercaseHexDigit }
    }

    /// - Throws: `EngineError` `runtime` with what git says.
    @discardableResult
    private func git(_ arguments: [String]) async throws -> String {
        var git = Program("git")
        git.environment = settings.environment
        git.workingDirectory = "/"
        git.timeout = Limits.command
        do { return try await git.output(arguments, loop: settings.loop).stdoutText } catch let failure
            as Program.Failure
        {
            throw EngineError(
                failure.kind == .missing ? .unsupported : .runtime,
                "\(publicURL) cannot be fetched: \(failure.complaint)")
        }
    }
}

/// How git runs on this node.
struct GitSettings: Sendable {
    let loop: EventLoop
    /// All that it and its children see.
    let environment: [String: String]

    /// - Parameters:
    ///   - home: a folder without settings of git.
    ///   - proxies: by their scheme.
    init(loop: EventLoop, home: String, proxies: [String: PrivateURL], withoutProxy: String) {
        self.loop = loop
        var environment = [
            "PATH": "/usr/local/bin:/usr/bin:/bin", "HOME": home, "LC_ALL": "C.UTF-8", "GIT_CONFIG_NOSYSTEM": "1",
            // Nobody is there to answer, and a repository may name others by any address.
            "GIT_TERMINAL_PROMPT": "0", "GIT_ALLOW_PROTOCOL": "https:http:git",
        ]
        for (scheme, proxy) in proxies where !proxy.isEmpty { environment[scheme + "_proxy"] = proxy.withCredentials }
        if !withoutProxy.isEmpty { environment["no_proxy"] = withoutProxy }
        self.environment = environment
    }
}
