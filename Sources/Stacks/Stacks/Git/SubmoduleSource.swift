import APIClient
import DockerAPI
import FoundationEssentials
import Glibc
package import Model
package import Platform

/// Fetches the submodules of a commit. A commit names their addresses, so a manager goes only to the host of the repository that the
/// stack follows, and to those that an administrator has listed.
package struct SubmoduleSource: Sendable {
    /// The address of the repository that has the submodules; nil for one that was pushed.
    private var parent: GitAddress?
    private let hosts: [String]
    private let logins: [String: String]
    private let loop: EventLoop

    /// - Parameter logins: as `StackSettings.logins`.
    package init(_ cluster: GitSettings, logins: [String: String], loop: EventLoop) {
        parent = getenv(GitRemote.urlVariable).flatMap { GitAddress(String(cString: $0)) }
        hosts = cluster.submoduleHosts ?? []
        self.logins = logins
        self.loop = loop
    }

    /// The address that `.gitmodules` has for a path.
    static func url(of path: String, in commit: String, _ git: Git) async -> String? {
        let output = try? await git.run([
            "config", "--blob", "\(commit):.gitmodules", "--no-includes", "--null", "--list",
        ])
        let entries = (output ?? []).split(separator: 0).map { String(decoding: $0, as: UTF8.self).cut(byte: "\n") }
        guard let key = entries.first(where: { $0.before.hasSuffix(".path") && $0.after == path[...] })?.before else {
            return nil
        }
        return entries.first { $0.before == key.dropLast(4) + "url" }?.after.map(String.init)
    }

    /// Says what would let a manager fetch a submodule.
    static func advice(for url: String?) -> String {
        guard let host = url.flatMap(GitAddress.init)?.host else {
            return ".gitmodules has no full https:// or ssh address for it"
        }
        return "an administrator can allow its host with 'clusterctl git configure --submodule-host \(host)'"
    }

    /// Fetches a commit into a new repository.
    ///
    /// - Returns: that repository and the source of its own submodules; nil if the address is not allowed.
    func fetch(_ commit: String, from url: String, into folder: String) async throws -> (
        git: Git, source: SubmoduleSource
    )? {
        guard GitRepository.isCommit(commit),
            let address = parent?.resolving(url)
                ?? GitAddress(url).flatMap({ hosts.contains($0.host) || hosts.contains($0.server) ? $0.overHTTP : nil })
        else { return nil }
        // Not the whole environment: that of a hook sends all new objects to the push's quarantine.
        let names = [
            "PATH", "https_proxy", "http_proxy", "no_proxy", "HTTPS_PROXY", "NO_PROXY", "GIT_SSH_COMMAND",
            "GIT_SSH_VARIANT", "MARTLET_KEYS",
        ]
        let environment = names.reduce(into: [String: String]()) { $0[$1] = getenv($1).map { String(cString: $0) } }
        let repository = GitRepository(at: folder, environment: environment, loop: loop)
        try await repository.follow([])
        var settings = ["http.followRedirects": "false"]
        if let login = logins[address.server].flatMap({ RegistryCredentials(headerValue: $0) }) {
            settings["http.extraHeader"] =
                "Authorization: Basic " + Data("\(login.username):\(login.password)".utf8).base64EncodedString()
        }
        do {
            try await repository.git.reaching(address.text, with: environment, settings: settings).fetchOneCommit(
                commit)
        } catch {
            throw Failure(
                "cannot fetch the submodule \(PrivateURL(url)): \(PrivateURL.hidingCredentials(in: "\(error)"))",
                hint:
                    "If it is private, it needs 'clusterctl stack configure STACK --login USER@\(address.server)', or the stack's deploy key."
            )
        }
        var source = self
        source.parent = address
        return (repository.git, source)
    }
}
