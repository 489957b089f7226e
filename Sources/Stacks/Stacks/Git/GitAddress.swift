import Platform

/// The address of a repository in parts: `https://HOST/PATH`, `ssh://USER@HOST/PATH` or `USER@HOST:PATH` (git-clone(1), "Git URLs").
package struct GitAddress: Equatable, Sendable {
    private static let limit = 2_000

    /// `https`, `http` or `ssh`.
    package let scheme: String
    /// The user, for HTTP with its password; nil if the address has none.
    private let login: String?
    /// The host, with its port if the address names one.
    private let authority: String
    /// The path of the repository, without the slash that follows the host.
    private var path: String
    /// Whether it is written as `USER@HOST:PATH`, whose path may begin in the user's home.
    private let isShort: Bool

    /// Nil for other protocols, and for text that git or ssh could take for an option.
    package init?(_ text: String) {
        let (before, after) = text.cut(bytes: "://")
        isShort = after == nil
        scheme = isShort ? "ssh" : String(before)
        let (server, rest) = (after ?? before).cut(byte: isShort ? ":" : "/")
        let at = server.lastIndex(byte: "@")
        login = at.map { String(server[..<$0]) }
        authority = String(at.map { server[$0...].dropFirst() } ?? server)
        path = String(rest ?? "")
        let isPlain = { (word: String, others: String) in
            word.utf8.first.map { $0 != UInt8(ascii: "-") } == true
                && word.utf8.allSatisfy { $0.isAlphanumeric || others.utf8.contains($0) }
        }
        guard ["https", "http", "ssh"].contains(scheme), text.utf8.count <= Self.limit,
            text.utf8.allSatisfy({ (33...126).contains($0) }),
            isPlain(authority, "-_.:[]"), !path.hasPrefix(bytes: "-"),
            scheme != "ssh" || !path.isEmpty && isPlain(login ?? "", "-_.")
        else { return nil }
    }

    /// The host in lower case, without a port.
    package var host: String {
        (authority.hasPrefix(bytes: "[") ? authority.cut(byte: "]").before + "]" : authority.cut(byte: ":").before)
            .lowercased()
    }

    /// The host with its port, as logins are stored.
    package var server: String { authority.lowercased() }

    /// `OWNER/NAME`, as the APIs of git hosts name a repository.
    var project: String {
        let names = path.split(byte: "/").joined(separator: "/")
        return names.hasSuffix(".git") ? String(names.dropLast(4)) : names
    }

    /// The whole address, with its password.
    var text: String {
        let server = (login.map { $0 + "@" } ?? "") + authority
        return isShort ? "\(server):\(path)" : "\(scheme)://\(server)/\(path)"
    }

    /// The address of a submodule, if it is on the same host: that of this repository with its path. A relative path begins here.
    func resolving(_ url: String) -> GitAddress? {
        var result = self
        if let other = GitAddress(url) {
            result.path = other.path
            return other.host == host ? result : nil
        }
        guard url.hasPrefix(bytes: "./") || url.hasPrefix(bytes: "../") else { return nil }
        var names = path.split(byte: "/")
        for name in url.split(byte: "/") where name != "." {
            if name == ".." { _ = names.popLast() } else { names.append(name) }
        }
        result.path = (path.hasPrefix(bytes: "/") ? "/" : "") + names.joined(separator: "/")
        return GitAddress(result.text)
    }

    /// The same repository over HTTPS, for an ssh address without a key.
    var overHTTP: GitAddress? { scheme == "ssh" ? GitAddress("https://\(host)/\(path)") : self }
}
