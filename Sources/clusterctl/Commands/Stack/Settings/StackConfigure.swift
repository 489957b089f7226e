import APIClient
import DockerAPI
import FoundationEssentials
import HTTP
import Model
import Platform
import Stacks

/// Shows or changes the owner of a stack, and how git deploys it.
enum StackConfigure: Command {
    /// The options that change a repository which the stack follows already, or from this command on.
    private static let upstreamOptions: [Syntax.Option] = [
        .value("interval", "DURATION", "Polling interval for a followed repository (default 1m)"),
        .value("tags", "PATTERN", "Follow the highest tag that matches, such as v*, instead of the branch; or off"),
        .value(
            "known-hosts", "FILE",
            "Host keys of an ssh server, from 'ssh-keyscan' (default the key seen on the first connection)"),
        .value(
            "api", "URL",
            "The API of the git host, for pull requests: https://HOST/api/v1 (Gitea), /api/v3 (GitHub), /api/v4 (GitLab); or off"
        ),
        .value(
            "api-token-file", "FILE", "A token of the git host, for private pull requests and the statuses of commits"),
    ]
    private static let previewOptions: [Syntax.Option] = [
        .value(
            "previews", "DURATION",
            "Deploy other branches as previews, which expire this long after their last push; or off"),
        .value("preview-data", "MODE", "The volumes of new previews: empty (default), or copy of the stack's data"),
        .repeated(
            "preview-share", "NAME",
            "Variable or external secret of the stack that previews with its data get, such as the password of its database"
        ),
        .repeated("preview-share-rm", "NAME", "Variable or secret that previews no longer get"),
        .value("preview-allow", "RANGES", "The only addresses that may visit previews, separated by commas; or off"),
        .value("preview-auth", "SECRET", "Secret with the users who may visit previews, from 'htpasswd -nB'; or off"),
        .value("preview-sleep", "DURATION", "Time without requests after which previews sleep; or off"),
    ]
    /// The APIs of the public git hosts.
    private static let knownAPIs = [
        "github.com": "https://api.github.com", "gitlab.com": "https://gitlab.com/api/v4",
        "codeberg.org": "https://codeberg.org/api/v1",
    ]

    static let syntax = Syntax(
        path: ["stack", "configure"], summary: "Show or change the owner of a stack, and how git deploys it",
        positionals: [
            .init(
                "STACK",
                "Name of the stack, which need not exist yet (default from the Compose file in the current directory)",
                .optional)
        ],
        options: [
            .value(
                "branch", "NAME",
                "Branch that deploys the stack (default the last pushed branch, initially main or master)"),
            .repeated("label", short: "l", "KEY=VALUE", "Label for all objects of the stack, such as that of a team"),
            .repeated("label-rm", "KEY", "Label to remove"),
            .value(
                "owner", "OWNER",
                "Give the stack to: administrators, its deployers, or the team with the label KEY=VALUE"),
            .repeated(
                "image", "NAME", "Give the stack the images of this repository, so that its deployers may build them"),
            .repeated("image-rm", "NAME", "Share the images of this repository with all deployers again"),
            .repeated(
                "network", "NAME",
                "Let the stack's deployers attach its services to this network, such as that of another stack"),
            .repeated("network-rm", "NAME", "Revoke that permission. Attached services remain attached"),
            .value("folder", "PATH", "Directory of the project in the repository, or . for the root"),
            .repeated(
                "login", "[USER@]SERVER",
                "Login for a registry or git host: yours from 'clusterctl login', or USER with the password on standard input"
            ),
            .repeated("login-rm", "SERVER", "Login to remove"),
            .value("follow", "URL", "Deploy the branch of this repository whenever it changes; or off"),
            .value(
                "token-file", "FILE",
                "With --follow: the access token whose permissions the deployments use, or - for standard input"),
            .value(
                "image-webhook", "new|off",
                "Create a secret webhook URL with which a registry triggers a check for newer images"
            ),
        ] + upstreamOptions + previewOptions,
        examples: [
            .init("clusterctl stack configure shop --previews 72h", "Give each pushed branch a preview for three days"),
            .init(
                "clusterctl stack configure shop --follow https://git.example.com/shop.git --token-file token.txt",
                "Follow the branch main"),
        ])

    static func run(_ given: Arguments, in session: Session) async throws {
        let arguments = try StackFileArguments.naming(given)
        let stack = arguments.positionals[0]
        try StackFileArguments.checkName(stack)
        let (upstream, logins) = (try upstream(arguments), try await logins(arguments, session))
        let knownHosts = try arguments.value("known-hosts").map { try Upload.text(of: $0, upTo: 64 << 10) + "\n" }
        let apiToken = try arguments.value("api-token-file").map { try Upload.text(of: $0, upTo: 4_096).trimmed }
        let webhook = try arguments.choice("image-webhook", of: ["new", "off"])
        try await session.engine.editSettings(of: stack) { settings in
            if let webhook { settings.imageWebhookSecret = webhook == "new" ? Identifier.randomHex(bytes: 20) : nil }
            settings.branch = arguments.value("branch") ?? settings.branch
            settings.labels.merge(try arguments.pairs("label") ?? [:]) { $1 }
            if arguments.flag("label"), settings.claimant != nil { settings.claimant = "" }
            for label in arguments.values("label-rm") { settings.labels[label] = nil }
            try setPreviews(of: &settings, arguments)
            let removed = arguments.values("login-rm").map(RegistryName.of(login:))
            let kept = (settings.logins ?? [:]).filter { !removed.contains($0.key) }.merging(logins) { $1 }
            settings.logins = kept.isEmpty ? nil : kept
            if arguments.flag("follow") { settings.upstream = upstream?.continuing(settings.upstream) }
            if let path = arguments.value("folder") {
                let names = path.split(byte: "/").filter { $0 != "." }
                settings.folder = names.isEmpty ? nil : names.joined(separator: "/")
                settings.upstream?.commit = nil
            }
            guard var followed = settings.upstream else {
                guard let option = upstreamOptions.map(\.name).first(where: arguments.flag) else { return }
                throw arguments.usage("--\(option) needs --follow URL")
            }
            followed.intervalSeconds = try seconds("interval", arguments) ?? followed.intervalSeconds
            if let tags = arguments.value("tags") { followed.tags = tags == "off" ? nil : tags }
            if let url = arguments.value("api") {
                followed.apiURL = url == "off" ? nil : url.hasSuffix("/") ? String(url.dropLast()) : url
            }
            guard followed.apiURL != nil || apiToken == nil else {
                throw arguments.usage("--api-token-file needs --api URL")
            }
            followed.apiToken = followed.apiURL == nil ? nil : apiToken ?? followed.apiToken
            followed.knownHosts = knownHosts ?? followed.knownHosts
            settings.upstream = followed
        }
        try await setOwner(of: stack, arguments, session)
        try await grantNetworks(to: stack, arguments, session)
        var shown = try await session.engine.settings(of: stack)
        let secrets = arguments.values("preview-share").filter { shown.stack.variables[$0] == nil }
        await warnOfUnknown(
            secrets + [arguments.value("preview-auth")].compactMap(\.self).filter { $0 != "off" }, session)
        shown.stack.variables = [:]
        shown.stack.previewVariables = [:]
        shown.stack.logins = shown.stack.logins?.mapValues { _ in "" }
        guard case .table = session.format else { return try session.show([try JSONValue(encoding: shown.stack)]) }
        // The deploy key must stay on one line.
        session.console.write(FieldList.text(rows(shown).map { [$0 + ":", Terminal.harmless($1)] }))
    }

    private static func setOwner(of stack: String, _ arguments: Arguments, _ session: Session) async throws {
        if let word = arguments.value("owner") {
            let (key, value) = word == "deployers" ? (StackLabel.name, stack) : word.split(at: "=")
            guard value != nil || word == "administrators" else {
                throw arguments.usage("--owner must be administrators, deployers or KEY=VALUE")
            }
            let owner = StackSettings.Owner(team: value.map { Team(labels: [key: $0]) })
            try await session.engine.call(.post, ["cluster", "stacks", stack, "owner"], json: owner)
        }
        guard arguments.flag("image") || arguments.flag("image-rm") else { return }
        let request = ImageOwner.Request(
            stack: stack, names: arguments.values("image"), removed: arguments.values("image-rm"))
        try await session.engine.call(.post, ["cluster", "images", "owners"], json: request)
    }

    private static func grantNetworks(to stack: String, _ arguments: Arguments, _ session: Session) async throws {
        let path = ["cluster", "stacks", stack, "networks"]
        for name in arguments.values("network") { try await session.engine.call(.post, path + [name]) }
        for name in arguments.values("network-rm") {
            let attached = try await session.engine.fetch([String].self, path + [name], method: .delete)
            guard !attached.isEmpty else { continue }
            session.console.warn(
                "\(name) is still attached to \(attached.joined(separator: ", ")). Remove it from the files or "
                    + "the override of \(stack), which its deployers cannot deploy until then")
        }
    }

    /// They may be created later, so they are no error.
    private static func warnOfUnknown(_ names: [String], _ session: Session) async {
        guard !names.isEmpty, let secrets = try? await session.engine.fetch([StoredFile].self, ["secrets"]) else {
            return
        }
        let unknown = names.filter { name in !secrets.contains { $0.spec.name == name } }
        session.console.warn(of: unknown.map { "there is no secret \($0), or your token may not read it" })
    }

    private static func setPreviews(of settings: inout StackSettings, _ arguments: Arguments) throws {
        if let text = arguments.value("previews") {
            settings.previewSeconds = text == "off" ? nil : try seconds("previews", arguments)
        }
        var options = settings.previewOptions ?? .init()
        if let mode = try arguments.choice("preview-data", of: ["empty", "copy"]) {
            options.copiesData = mode == "copy"
        }
        options.shared = Set(options.shared + arguments.values("preview-share"))
            .subtracting(arguments.values("preview-share-rm")).sorted()
        if let ranges = arguments.value("preview-allow") { options.allow = ranges == "off" ? nil : ranges }
        if let secret = arguments.value("preview-auth") { options.auth = secret == "off" ? nil : secret }
        if let time = arguments.value("preview-sleep") { options.sleep = time == "off" ? nil : time }
        settings.previewOptions = options == .init() ? nil : options
    }

    private static func logins(_ arguments: Arguments, _ session: Session) async throws -> [String: String] {
        var logins: [String: String] = [:]
        for word in arguments.values("login") {
            let at = word.lastIndex(byte: "@")
            let server = RegistryName.of(login: at.map { String(word[$0...].dropFirst()) } ?? word)
            if let at {
                let password = try Upload.text(of: "-", upTo: 8 << 10)
                guard !password.isEmpty else {
                    throw arguments.usage("--login \(word) needs its password on standard input")
                }
                logins[server] =
                    RegistryCredentials(username: String(word[..<at]), password: password, server: server).headerValue
                continue
            }
            guard let credentials = try await RegistryLogins(session.environment).credentials(for: server) else {
                throw Failure("you are not logged in at \(server)", hint: "Run 'clusterctl login \(server)' first.")
            }
            logins[server] = credentials.headerValue
        }
        return logins
    }

    private static func upstream(_ arguments: Arguments) throws -> StackSettings.Upstream? {
        guard let url = arguments.value("follow"), url != "off" else {
            guard !arguments.flag("token-file") else { throw arguments.usage("--token-file needs --follow URL") }
            return nil
        }
        guard let file = arguments.value("token-file") else {
            throw arguments.usage("--follow needs --token-file. 'clusterctl token create' makes a token")
        }
        let token = try Upload.text(of: file, upTo: 4_096).trimmed
        guard AccessToken.parts(of: token) != nil else { throw Failure("\(file) does not hold an access token") }
        var upstream = StackSettings.Upstream(
            url: url, intervalSeconds: try seconds("interval", arguments) ?? 60, token: token)
        upstream.apiURL = GitAddress(url).flatMap { knownAPIs[$0.host] }
        return upstream
    }

    private static func seconds(_ option: String, _ arguments: Arguments) throws -> Int? {
        try arguments.nanoseconds(option).map { Int($0 / 1_000_000_000) }
    }

    private static func rows(_ all: PushSettings) -> [(String, String)] {
        let (settings, upstream) = (all.stack, all.stack.upstream)
        let time = { (seconds: Int) in DurationText.exact(Int64(seconds) * 1_000_000_000) }
        if let preview = settings.preview {
            return [
                ("Preview of", "\(preview.parent), branch \(preview.branch)"), ("Removed at", "\(preview.expiresAt)"),
                ("Data", preview.hasData == true ? "a copy of the data of \(preview.parent)" : "its own"),
            ]
        }
        let previews = settings.previewOptions ?? .init()
        let needsHost = "needs 'clusterctl proxy update --dashboard-host HOST'"
        let rows: [(String, String?)] = [
            ("Owner", settings.owner?.description), ("Copy of", settings.owner?.original),
            ("Staging stack of", settings.staging?.production),
            ("Images", all.images?.isEmpty == false ? all.images?.joined(separator: ", ") : nil),
            ("Granted networks", all.grantedNetworks?.joined(separator: ", ")),
            (
                "Branch",
                settings.branch
                    ?? (settings.upstream == nil ? "the last pushed branch, initially main or master" : "main")
            ),
            (
                "Labels",
                settings.labels.isEmpty ? nil : settings.labels.map { "\($0)=\($1)" }.sorted().joined(separator: ", ")
            ),
            ("Labels chosen by", settings.claimant.map { "token \($0)" }),
            ("Previews", settings.previewSeconds.map { "stay for \(time($0))" } ?? "off"),
            ("Preview data", previews.copiesData ? "copy" : nil),
            ("Previews share", previews.shared.isEmpty ? nil : previews.shared.joined(separator: ", ")),
            ("Previews allow", previews.allow), ("Preview users", previews.auth),
            ("Previews sleep", previews.sleep.map { "after \($0)" }),
            ("Folder", settings.folder), ("Logins", settings.logins?.keys.sorted().joined(separator: ", ")),
            ("Follows", upstream.map { "\($0.url), every \(time($0.intervalSeconds))" }), ("Tags", upstream?.tags),
            ("Deploy key", upstream?.isSSH == true ? upstream?.deployKey : nil),
            (
                "Host key",
                upstream?.isSSH == true
                    ? upstream?.knownHosts.map(fingerprints) ?? "the key seen on the first connection" : nil
            ),
            ("API", upstream?.apiURL.map { $0 + (upstream?.apiToken == nil ? "" : ", with a token") }),
            ("Webhook", upstream?.webhookSecret.map { _ in all.webhookURL ?? needsHost }),
            ("Webhook secret", upstream?.webhookSecret), ("Last commit", upstream?.commit),
            ("Problem", upstream?.problem),
            (
                "Image webhook",
                settings.imageWebhookSecret.map { secret in
                    all.webhookURL.map { "\($0)/images?secret=\(secret)" } ?? needsHost
                }
            ),
        ]
        return rows.compactMap { name, value in value.map { (name, $0) } }
            + (upstream?.pullProblems ?? [:]).sorted { $0.key < $1.key }.map {
                ("Problem", "the preview of \($0): \($1)")
            }
            + (upstream?.waiting ?? [:]).sorted { $0.key < $1.key }.map { ("Needs approval", "\($0), commit \($1)") }
    }

    /// The keys of a `known_hosts` file, as git hosts publish them.
    private static func fingerprints(of knownHosts: String) -> String {
        let keys: [Data] = knownHosts.lines.map(\.words).compactMap {
            $0.count > 2 ? Data(base64Encoded: String($0[2])) : nil
        }
        return keys.map { key -> String in
            "SHA256:\(Data(Digest.sha256(Array(key))).base64EncodedString().replacing("=", with: ""))"
        }.joined(separator: ", ")
    }
}

extension StackSettings.Upstream {
    /// A new `--follow` of the same repository keeps the pinned key, the API and the previews of its pull requests.
    fileprivate func continuing(_ former: Self?) -> Self {
        guard var result = former, result.url == shownURL else { return self }
        result.url = url
        result.token = token
        result.intervalSeconds = intervalSeconds
        result.apiURL = result.apiURL ?? apiURL
        result.commit = nil
        result.tree = nil
        return result
    }
}
