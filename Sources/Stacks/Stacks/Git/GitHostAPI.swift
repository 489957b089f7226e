import APIClient
import Curl
import Model
import Platform

/// The calls to GitHub, GitLab or Gitea: the open pull requests of a repository, and the statuses of its commits.
struct GitHostAPI: Sendable {
    enum Kind { case github, gitlab, gitea }

    /// The state of a deployment, as GitHub and Gitea spell it.
    enum State: String { case pending, success, failure }

    private enum Limits {
        /// The most that Gitea gives by default.
        static let pageSize = 50
        static let pages = 10
        static let time: Duration = .seconds(20)
        static let answerBytes = 16 << 20
        /// GitHub refuses a longer description.
        static let descriptionCharacters = 140
    }

    let kind: Kind
    /// The URL of the repository in the API.
    let base: String
    private let token: String?
    private let proxyVariables: [String: String]

    /// Nil if the stack names no API, or one of an unknown kind.
    init?(_ upstream: StackSettings.Upstream, proxyVariables: [String: String] = [:]) {
        guard let url = upstream.apiURL, let address = WebAddress(url), let project = GitAddress(upstream.url)?.project
        else {
            return nil
        }
        let kinds: [String: Kind] = ["/api/v1": .gitea, "/api/v3": .github, "/api/v4": .gitlab]
        guard let kind = address.host == "api.github.com" ? .github : kinds[String(url.suffix(7))] else { return nil }
        self.kind = kind
        token = upstream.apiToken
        self.proxyVariables = proxyVariables
        // Gitea may be served below a path, which is part of the repository's address.
        base =
            kind == .gitlab
            ? "\(url)/projects/\(project.replacing("/", with: "%2F"))"
            : "\(url)/repos/\(project.split(byte: "/").suffix(2).joined(separator: "/"))"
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
                throw Failure("\(base) has not answered with a list of pull requests")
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

    /// Sets the status of a commit. It does nothing without a token.
    func report(_ state: State, of commit: String, stack: String, description: String, url: String?) async throws {
        guard token != nil else { return }
        var status = [
            "state": kind == .gitlab
                ? [.pending: "running", .failure: "failed"][state] ?? state.rawValue : state.rawValue,
            kind == .gitlab ? "name" : "context": "martlet/\(stack)",
            "description": String(
                String.UnicodeScalarView(description.unicodeScalars.prefix(Limits.descriptionCharacters))),
        ]
        status["target_url"] = url
        _ = try await call("statuses/\(commit)", body: try JSON.encode(status))
    }

    private func call(_ path: String, body: [UInt8]? = nil) async throws -> [UInt8] {
        guard let address = WebAddress("\(base)/\(path)") else { throw Failure("\(base) is no URL") }
        var request = TransferRequest(
            method: body == nil ? .get : .post, address: address, body: body.map { .bytes($0) } ?? .none)
        request.headers =
            [("Content-Type", "application/json")] + (token.map { [("Authorization", "Bearer \($0)")] } ?? [])
        request.timeout = Limits.time
        request.limit = Limits.answerBytes
        var settings = TransferSettings()
        settings.proxy = PrivateURL(proxyVariables["\(address.scheme)_proxy"] ?? "")
        settings.withoutProxy = proxyVariables["no_proxy"] ?? ""
        let response = try await TransferPool().send(request, settings)
        guard response.isSuccess else {
            let advice = [401, 403, 404].contains(response.status) ? ". Give a token for it with --api-token-file" : ""
            throw Failure("\(base) answers with status \(response.status)\(advice)")
        }
        return response.body
    }
}
