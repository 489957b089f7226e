import APIClient
import DockerAPI
import Glibc
import HTTP
import Platform

/// Logs in to a registry.
enum Login: Command {
    static let syntax = Syntax(
        path: ["login"], summary: "Log in to a registry",
        positionals: [.init("REGISTRY", "HOST or HOST:PORT (default: Docker Hub)", .optional)],
        options: [
            .value("username", short: "u", "NAME", "User name"),
            .flag("password-stdin", "Read the password from standard input"),
        ],
        notes: [
            "Prompts for missing credentials. The password is not an argument, so that it does not appear in process lists.",
            "The login is stored where docker stores it: in ~/.docker/config.json or in the credential helper "
                + "that the file names. So 'docker login' works for clusterctl too. "
                + "The node you are connected to checks the password.",
        ],
        examples: [
            .init(
                "clusterctl login registry.example -u ci --password-stdin < password.txt", "Log in from a script")
        ])

    private static let maximumBytes = 64 << 10

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let registry = RegistryName.of(login: arguments.positionals.first ?? "")
        let logins = RegistryLogins(session.environment)
        let isPrompting = !arguments.flag("password-stdin")
        guard !isPrompting || Terminal.isInteractive(STDIN_FILENO) else {
            throw Failure(
                "there is no terminal to ask for the password on", hint: "Use --username NAME and --password-stdin.")
        }
        guard let name = try arguments.value("username") ?? (isPrompting ? readName() : nil), !name.isEmpty else {
            throw arguments.usage("--password-stdin needs --username")
        }
        let password = isPrompting ? Terminal.readSecret("Password: ") ?? "" : try readPassword()
        guard !password.isEmpty else { throw Failure("no password entered") }
        var credentials = RegistryCredentials(
            username: name, password: password, server: RegistryName.login(for: registry))
        let answer = try await session.engine.fetch(JSONValue.self, ["auth"], method: .post, json: credentials)
        // Some registries give out a token in place of the password, so that nobody needs to store that.
        credentials.identityToken = answer["IdentityToken"]?.text ?? ""
        if let file = try await logins.save(credentials, for: registry), credentials.identityToken.isEmpty {
            session.console.warn(
                "Warning: the password is stored unencrypted in \(file). A credential helper (credsStore) avoids that")
        }
        session.console.line("Login Succeeded")
    }

    private static func readName() throws -> String {
        Terminal.write("Username: ", to: STDERR_FILENO)
        return readLine(strippingNewline: true) ?? ""
    }

    private static func readPassword() throws -> String { try Upload.text(of: "-", upTo: maximumBytes) }
}
