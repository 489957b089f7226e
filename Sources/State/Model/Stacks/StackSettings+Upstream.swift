public import Platform

extension StackSettings {
    /// The result of a deployment, as the git host shows it beside a commit.
    public struct CommitStatus: Codable, Sendable, Equatable {
        /// As GitHub and Gitea spell it.
        public enum State: String, Codable, Sendable { case pending, success, failure }

        public var commit: String
        public var state: State
        public var text: String
        public var url: String?
        public var createdAt: Timestamp

        public init(_ state: State, of commit: String, text: String, at now: Timestamp) {
            self.commit = commit
            self.state = state
            self.text = text
            createdAt = now
        }

        enum CodingKeys: String, CodingKey {
            case commit = "Commit"
            case state = "State"
            case text = "Text"
            case url = "URL"
            case createdAt = "CreatedAt"
        }
    }

    /// A repository elsewhere, whose branch the leader deploys whenever it changes.
    public struct Upstream: Codable, Sendable, Equatable {
        /// The address, with the password for the repository if it needs one. The API hides the password.
        public var url: String
        public var intervalSeconds: Int
        /// The access token with whose rights the branch is deployed. The API never shows it.
        public var token: String?
        /// The ID of the user or token that has given `token`; nil for a caller who may do everything.
        public var authorID: String?
        /// A pattern such as `v*`. The tag with the highest version is deployed instead of the branch.
        public var tags: String?
        /// The private key for an ssh address, in PEM. The API never shows it.
        public var sshKey: String?
        /// Its public half, as a line of `authorized_keys`.
        public var deployKey: String?
        /// The keys of an ssh server, in the format of `known_hosts`. The first contact pins them unless the user has given them.
        public var knownHosts: String?
        /// The secret with which the git host signs its webhooks.
        public var webhookSecret: String?
        /// The API of the git host, such as `https://api.github.com`, for pull requests and the statuses of commits.
        public var apiURL: String?
        /// The token for that API. The API of the cluster shows an empty text in its place.
        public var apiToken: String?
        /// The last commit that was tried for each branch with an open pull request; empty after an interrupted attempt.
        public var pulls: [String: String]?
        /// Why the previews of some of these branches have failed.
        public var pullProblems: [String: String]?
        /// The commits of pull requests that wait for an approval, by their branches.
        public var waiting: [String: String]?
        /// For each of these branches: the commit that a user has allowed to run on a copy of the stack's data.
        public var approved: [String: String]?
        /// The statuses that the git host has not taken yet, the newest first.
        public var unsentStatuses: [CommitStatus]?
        /// The ID of the git tree that `StackSettings.folder` has in `commit`.
        public var tree: String?
        /// The last commits that were deployed from it, as many as a stack has releases.
        public var deployed: [String]?
        /// The last commit that was tried.
        public var commit: String?
        /// Why the last look at the repository, or the deployment of `commit`, has failed.
        public var problem: String? { didSet { statedFailedCommit = nil } }
        private var statedFailedCommit: Bool?

        /// Whether `problem` is that of `commit`, and not of reading the repository. Setting `problem` clears it.
        public var hasCommitFailed: Bool {
            get { statedFailedCommit == true }
            set { statedFailedCommit = newValue ? true : nil }
        }

        public init(url: String, intervalSeconds: Int, token: String) {
            self.url = url
            self.intervalSeconds = intervalSeconds
            self.token = token
        }

        public var isSSH: Bool { !url.hasPrefix(bytes: "https://") && !url.hasPrefix(bytes: "http://") }

        /// The URL without a password and its user.
        public var shownURL: String { isSSH ? url : PrivateURL(url).description }

        enum CodingKeys: String, CodingKey {
            case url = "URL"
            case intervalSeconds = "IntervalSeconds"
            case token = "Token"
            case authorID = "AuthorID"
            case tags = "Tags"
            case sshKey = "SSHKey"
            case deployKey = "DeployKey"
            case knownHosts = "KnownHosts"
            case webhookSecret = "WebhookSecret"
            case apiURL = "APIURL"
            case apiToken = "APIToken"
            case pulls = "Pulls"
            case pullProblems = "PullProblems"
            case waiting = "Waiting"
            case approved = "Approved"
            case deployed = "Deployed"
            case unsentStatuses = "UnsentStatuses"
            case tree = "Tree"
            case commit = "Commit"
            case problem = "Problem"
            case statedFailedCommit = "CommitFailed"
        }
    }
}
