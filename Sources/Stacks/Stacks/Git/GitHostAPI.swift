import APIClient
import Curl
import Model
import Platform

/// The calls to GitHub, GitLab or Gitea: the open pull requests of a repository, and the statuses of its commits.
struct GitHostAPI: Sendable {
    enum Kind { case github, gitlab, gitea }

    private enum Limits {
        /// The most that Gitea gives by default.
        static let pageSize = 50
        static let pages = 10
        /// How many statuses wait for a git host that is away, and for how long.
        static let unsent = 50
        static let unsentTime: Duration = .seconds(86_400)
        /// GitHub refuses a longer description.
        static let descriptionCharacters = 140
    }

    let kind: Kind
    /// The URL of the repository in the API.
    let base: String
    private let token: String?
    private let client: GitHostClient

    /// Nil if the stack names no API, or one of an unknown kind.
    init?(_ upstream: StackSettings.Upstream, client: GitHostClient) {
        guard let url = upstream.apiURL, let kind = Self.kind(at: url), let project = GitAddress(upstream.url)?.project
        else { return nil }
        self.kind = kind
        token = upstream.apiToken
        self.client = client
        // Gitea may be served below a path, which is part of the repository's address.
        base =
            kind == .gitlab
            ? "\(url)/projects/\(project.replacing("/", with: "%2F"))"
            : "\(url)/repos/\(project.split(byte: "/").suffix(2).joined(separator: "/"))"
    }

    /// The git host that has its API at this address; nil if it is unknown.
    static func kind(at url: String) -> Kind? {
        let kinds: [String: Kind] = ["/api/v1": .gitea, "/api/v3": .github, "/api/v4": .gitlab]
        return WebAddress(url).flatMap { $0.host == "api.github.com" ? .github : kinds[String(url.suffix(7))] }
    }

    /// The last commit of each branch of this repository that has an open pull request. Those from forks are left out.
    ///
    /// - Throws: `Failure` unless the list is complete, because a missing entry removes a preview.
    func openPulls() async throws -> [String: String] {
        var pulls: [String: String] = [:]
        let path = kind == .gitlab ? "merge_requests?state=opened" : "pulls?state=open"
        for page in 1...Limits.pages {
            let answer = try await call("\(path)&per_page=\(Limits.pageSize)&limit=\(Limits.pageSize)&page=\(page)")
            guard let entries = (try? JSON.decode(JSONValue.self, from: answer))?.array else {
                throw Failure("\(base) has not responded with a list of pull requests")
            }
            pulls.merge(entries.compactMap(branch)) { first, _ in first }
            if entries.count < Limits.pageSize { return pulls }
        }
        throw Failure("the repository has more than \(Limits.pages * Limits.pageSize) open pull requests")
    }

    /// The branch and the commit of one entry of that list; nil for one from a fork.
    func branch(of pull: JSONValue) -> (String, String)? {
        let (source, target, branch, commit) =
            kind == .gitlab
            ? (pull["source_project_id"], pull["target_project_id"], pull["source_branch"], pull["sha"])
            : (pull["head"]?["repo"]?["id"], pull["base"]?["repo"]?["id"], pull["head"]?["ref"], pull["head"]?["sha"])
        guard source?.integer != nil, source == target, let branch = branch?.text, StackSettings.isBranch(branch),
            let commit = commit?.text, GitRepository.isCommit(commit)
        else { return nil }
        return (branch, commit)
    }

    /// Sets the statuses of commits. It does nothing without a token.
    ///
    /// - Parameter statuses: the newest first. Only the first one of each commit counts.
    /// - Returns: those that are to be sent again; nil for none.
    func report(_ statuses: [StackSettings.CommitStatus], stack: String) async -> [StackSettings.CommitStatus]? {
        guard token != nil else { return nil }
        var seen: Set<String> = []
        var unsent = statuses.filter {
            GitRepository.isCommit($0.commit) && seen.insert($0.commit).inserted
                && client.clock.wall - $0.createdAt < Limits.unsentTime
        }.prefix(Limits.unsent)
        while let status = unsent.popFirst() {
            do { try await send(status, stack: stack) } catch {
                Logger("git").warning("cannot set the status of a commit", ["stack": stack, "error": "\(error)"])
                if error is GitHostClient.Unavailable { return [status] + unsent }
            }
        }
        return nil
    }

    private func send(_ given: StackSettings.CommitStatus, stack: String) async throws {
        let state = given.state
        var status = [
            "state": kind == .gitlab
                ? [.pending: "running", .failure: "failed"][state] ?? state.rawValue : state.rawValue,
            kind == .gitlab ? "name" : "context": "martlet/\(stack)",
            "description": String(
                String.UnicodeScalarView(given.text.unicodeScalars.prefix(Limits.descriptionCharacters))),
        ]
        status["target_url"] = given.url
        _ = try await call("statuses/\(given.commit)", body: try JSON.encode(status))
    }

    private func call(_ path: String, body: [UInt8]? = nil) async throws -> [UInt8] {
        guard let address = WebAddress("\(base)/\(path)") else { throw Failure("\(base) is not a URL") }
        let response = try await client.send(to: address, token: token, body: body)
        guard response.isSuccess else {
            guard response.address.authority == address.authority else {
                throw Failure(
                    "\(base) has moved to \(response.address.authority), which gets no token. Configure the new address"
                )
            }
            let advice = [401, 403, 404].contains(response.status) ? ". Give a token for it with --api-token-file" : ""
            throw Failure("\(base) responds with status \(response.status)\(advice)")
        }
        return response.body
    }
}
