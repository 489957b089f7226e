import APIClient
import HTTP
import Model
import Platform

/// Logs a person in through the browser, and saves the session as a context.
enum UserLogin: Command {
    private static let patience: Duration = .seconds(600)

    static let syntax = Syntax(
        path: ["user", "login"], summary: "Log in to a cluster through the browser, for clusterctl and git",
        positionals: [.init("URL", "Address of the dashboard, such as https://cluster.example.com")],
        options: [
            .flag("no-browser", "Print the link and open no browser"),
            .flag("no-git", "Leave git's configuration as it is"),
            .value("name", "NAME", "Name of the context (default: the host)"),
        ],
        notes: [
            "On a machine without a browser, open the link on another one, and paste the code that it shows.",
            "The session is saved as a context, which becomes the default. "
                + "It lasts 30 days, or 12 hours with a provider. git gets it for pushes to URL/git/STACK.git. "
                + "'--tls-ca' names the CA of a certificate that this machine does not trust.",
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let given = arguments.positionals[0]
        let endpoint = try Endpoint(given.cut(bytes: "://").after == nil ? Endpoint.webScheme + given : given)
        guard case .web(let host, _) = endpoint.way else { throw arguments.usage("URL must begin with https://") }
        let name = arguments.value("name") ?? host
        try ContextCreate.check(name, arguments)
        var contexts = try Contexts.load(session.environment)
        let files = try Destination.tls(arguments).map(ContextCreate.absolute) ?? contexts.login(at: "\(endpoint)")?.tls
        let loop = try EventLoop(name: "login")
        let client = try endpoint.client(files, loop)
        let site = EngineClient(endpoint: endpoint, isSecured: true) { try await client.send($0) }
        // A wrong address or certificate is better explained here than in the browser.
        _ = try await site.open(.get, ["session"], api: "")
        let secret = Identifier.randomHex(bytes: Digest.length)
        let link = "\(endpoint)/#/login/terminal?challenge=\(AccessToken.hash(of: secret))"
        let code = try await code(for: link, opensBrowser: !arguments.flag("no-browser"), loop, session)
        let body = HTTPBody(try JSON.encode(["Code": code, "Secret": secret]))
        let result = try await site.open(.post, ["login", "terminal"], body: body, api: "").decode(LoginResult.self)
        contexts = try Contexts.load(session.environment)
        contexts.contexts[name] = .init(host: "\(endpoint)", tls: files, token: result.secret)
        contexts.current = name
        try contexts.save(session.environment)
        let time = DurationText.human(result.expiresAt - session.now).firstLowercased
        session.console.line(
            Terminal.harmless("Logged in as \(result.name) for \(time). The context \(name) is now the default"))
        if !arguments.flag("no-git") { await configureGit(for: endpoint, files, session) }
    }

    /// Waits for the code: from a browser of this machine through a port on loopback, or pasted by the person.
    private static func code(for link: String, opensBrowser: Bool, _ loop: EventLoop, _ session: Session) async throws
        -> String
    {
        let (codes, found) = AsyncStream<String?>.makeStream()
        let server = HTTPServer(loop: loop) { request in
            guard let code = request.query["code"] else { throw HTTPError(.notFound, "page not found") }
            found.yield(code)
            return .text("You can close this page, and return to your terminal.\n")
        }
        let hasBrowser = opensBrowser && Browser.command(opening: link, session.environment) != nil
        if hasBrowser {
            let port = try server.listen(on: .ipv4(.loopback, 0)).port ?? 0
            // Ends with the process, because a browser may run for long.
            Task { await Browser.open("\(link)&port=\(port)", in: session) }
        }
        session.console.warn(
            "\(hasBrowser ? "If no browser opens, open" : "Open") this link in any browser, and paste the code that it shows:"
        )
        session.console.line(link)
        // Ends with the process, because a read of the input cannot be cancelled.
        Task {
            let line = (try? await session.readLine()) ?? ""
            if !line.isEmpty || !hasBrowser { found.yield(line) }
        }
        let timer = loop.schedule(after: patience) { found.yield(nil) }
        defer { timer.cancel() }
        let code = await codes.first { _ in true } ?? nil
        await server.shutdown(within: .seconds(1))
        guard let code, !code.isEmpty else { throw Failure("no code was entered", hint: "Run the command again.") }
        return code
    }

    /// Makes clusterctl git's only credential helper for this host. Other helpers would keep a session that has ended.
    private static func configureGit(for endpoint: Endpoint, _ files: TLSFiles?, _ session: Session) async {
        guard Program("git").path != nil else { return }
        let key = "credential.\(endpoint).helper"
        let settings =
            [["--replace-all", key, ""], ["--add", key, "!clusterctl user credential"]]
            + (files.map { [["http.\(endpoint).sslCAInfo", $0.authority]] } ?? [])
        for setting in settings
        where (try? await LocalProgram.run(["git", "config", "--global"] + setting, input: []))?.isSuccess != true {
            return session.console.warn(of: [
                "git's configuration could not be changed. Set \(key) to '!clusterctl user credential'"
            ])
        }
        session.console.line("git uses this login for \(endpoint)/git/STACK.git")
    }
}
