import APIClient
import DockerAPI
import HTTP
import Platform

/// A program that keeps passwords, `docker-credential-NAME`, by the protocol of docker-credential-helpers.
struct CredentialHelper: Sendable {
    /// As the helpers spell that a secret is an identity token.
    private static let tokenUser = "<token>"

    var name: String

    private struct Entry: Codable {
        var server: String
        var username: String
        var secret: String

        enum CodingKeys: String, CodingKey {
            case server = "ServerURL"
            case username = "Username"
            case secret = "Secret"
        }
    }

    /// Nil if it does not know the server.
    func get(_ server: String) async throws -> RegistryCredentials? {
        let output = try await run("get", Array(server.utf8))
        guard output.status.isSuccess else {
            if output.stdoutText.contains("credentials not found") { return nil }
            throw failure("get", output)
        }
        guard let entry = try? HTTPJSON.decode(Entry.self, from: output.stdout) else {
            throw Failure("docker-credential-\(name) returned an invalid response")
        }
        if entry.username.isEmpty, entry.secret.isEmpty { return nil }
        var credentials = RegistryCredentials(username: entry.username, password: entry.secret, server: server)
        if entry.username == Self.tokenUser {
            (credentials.username, credentials.password, credentials.identityToken) = ("", "", entry.secret)
        }
        return credentials
    }

    func store(_ credentials: RegistryCredentials) async throws {
        let hasToken = !credentials.identityToken.isEmpty
        let entry = Entry(
            server: credentials.server, username: hasToken ? Self.tokenUser : credentials.username,
            secret: hasToken ? credentials.identityToken : credentials.password)
        let output = try await run("store", try JSON.encode(entry))
        guard output.status.isSuccess else { throw failure("store", output) }
    }

    func erase(_ server: String) async throws {
        let output = try await run("erase", Array(server.utf8))
        guard output.status.isSuccess || output.stdoutText.contains("credentials not found") else {
            throw failure("erase", output)
        }
    }

    private func run(_ verb: String, _ input: [UInt8]) async throws -> ChildProcess.Output {
        // A name, no path: the file may come from elsewhere.
        guard !name.utf8.contains(UInt8(ascii: "/")) else {
            throw Failure("'\(name)' is not the name of a credential helper")
        }
        let loop = try EventLoop(name: "helper")
        defer { loop.stop() }
        do {
            return try await ChildProcess.run(.init("docker-credential-\(name)", [verb]), input: input, loop: loop)
        } catch let error as SystemError {
            throw Failure(
                "the credential helper docker-credential-\(name) cannot be run: \(error.reason)",
                hint: "Install it, or remove it from docker's config.json.")
        }
    }

    private func failure(_ verb: String, _ output: ChildProcess.Output) -> Failure {
        let words = Terminal.harmless(String((output.stdoutText + output.stderrText).prefix(300)))
        return Failure("docker-credential-\(name) \(verb) failed: \(words)")
    }
}
