import FoundationEssentials
import Platform

/// Saves the connection to a cluster under a name.
enum ContextCreate: Command {
    static let syntax = Syntax(
        path: ["context", "create"], summary: "Save the address and credentials of a cluster under a name",
        positionals: [.init("NAME", "Context name")],
        options: [.flag("use", "Make it the default context")],
        notes: [
            "'--host' sets the address, and '--tls' or '--tls-ca', '--tls-cert' and '--tls-key' the TLS files. The context refers "
                + "to these files, so do not move them.",
            "The context discovers the other managers when it is used. If its host fails, commands about the cluster go to one of them.",
        ],
        examples: [
            .init(
                "clusterctl context create prod --host tcp://192.0.2.1:2376 --tls jane/ --use",
                "Connect to a remote cluster by default"),
            .init(
                "clusterctl context create prod --host ssh://deploy@manager1",
                "Connect through ssh, without a certificate"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let name = arguments.positionals[0]
        guard let host = arguments.value("host") else {
            throw arguments.usage("missing required option --host, such as tcp://IP:PORT or ssh://USER@HOST")
        }
        try check(name, arguments)
        var contexts = try Contexts.load(session.environment)
        let endpoint = try Endpoint(host)
        let files = try Destination.tls(arguments).map(absolute)
        if let files { _ = try endpoint.tlsContext(files) }
        contexts.contexts[name] = .init(host: host, tls: files)
        if arguments.flag("use") { contexts.current = name }
        try contexts.save(session.environment)
        KnownManagers.File(of: name, session.environment)?.remove()
        session.console.line(name)
    }

    /// Refuses a name that a context cannot have.
    static func check(_ name: String, _ arguments: Arguments) throws(UsageError) {
        let isPlain = name.utf8.allSatisfy { $0.isAlphanumeric || [45, 46, 95].contains($0) }
        guard !name.isEmpty, isPlain, name != Contexts.local else {
            throw arguments.usage(
                "NAME must consist of letters, digits, '-', '_' and '.', and cannot be 'default'; it is '\(name)'")
        }
    }

    /// Contexts are used from other directories than the one they are created in.
    static func absolute(_ files: TLSFiles) -> TLSFiles {
        let whole = { (path: String) in
            path.hasPrefix("/") ? path : FileManager.default.currentDirectoryPath + "/" + path
        }
        return TLSFiles(
            authority: whole(files.authority), certificate: files.certificate.map(whole), key: files.key.map(whole))
    }
}
