import APIClient
import DockerAPI
import Glibc
import HTTP
import Platform

/// The logins of this user at registries, where docker keeps them too: in `~/.docker/config.json`, or in the credential helpers
/// that the file names.
struct RegistryLogins: Sendable {
    private static let sizeLimit = 16 << 20

    /// The configuration file; nil if the environment names no home.
    let path: String?

    init(_ environment: [String: String]) {
        let folder = environment["DOCKER_CONFIG"].flatMap { $0.isEmpty ? nil : $0 }
        path = (folder ?? environment["HOME"].flatMap { $0.isEmpty ? nil : $0 + "/.docker" }).map {
            $0 + "/config.json"
        }
    }

    /// The header that shows the registry of an image who asks; none if nobody has logged in there.
    func headers(for image: String) async throws -> HTTPHeaders {
        guard let credentials = try await credentials(for: RegistryName.of(image: image)) else { return HTTPHeaders() }
        return ["X-Registry-Auth": credentials.headerValue]
    }

    /// The login at a registry (`docker.io`, `registry.example:5000`); nil if there is none.
    func credentials(for registry: String) async throws -> RegistryCredentials? {
        let file = try load()
        let server = RegistryName.login(for: registry)
        if let helper = helper(for: registry, file), let found = try await helper.get(server) { return found }
        guard case .object(let logins)? = file["auths"] else { return nil }
        return logins.sorted { $0.key < $1.key }.filter { RegistryName.of(login: $0.key) == registry }
            .map { Self.credentials(in: $0.value, server: server) }.first { !$0.isEmpty }
    }

    /// Reads an entry of `auths`. As for docker, its keys may have any letter case, and `auth` overrides `username` and `password`.
    private static func credentials(in login: JSONValue, server: String) -> RegistryCredentials {
        func text(_ key: String) -> String {
            guard case .object(let members) = login else { return "" }
            return (members[key] ?? members.first { $0.key.lowercased() == key }?.value)?.text ?? ""
        }
        var credentials = RegistryCredentials(username: text("username"), password: text("password"), server: server)
        credentials.userAndPassword = text("auth")
        credentials.identityToken = text("identitytoken")
        credentials.registryToken = text("registrytoken")
        return credentials
    }

    /// Keeps a login; answers the file if the password is in it for everybody who can read the file.
    func save(_ credentials: RegistryCredentials, for registry: String) async throws -> String? {
        let file = try load()
        if let helper = helper(for: registry, file) {
            try await helper.store(credentials)
            return nil
        }
        var login: [String: JSONValue] = [:]
        if credentials.identityToken.isEmpty {
            login["auth"] = .string(credentials.userAndPassword)
        } else {
            let user = RegistryCredentials(username: credentials.username, password: "")
            login["auth"] = .string(user.userAndPassword)
            login["identitytoken"] = .string(credentials.identityToken)
        }
        return try change(file, registry) { $0[RegistryName.login(for: registry)] = .object(login) }
    }

    /// Forgets a login; false if there was none.
    func remove(_ registry: String) async throws -> Bool {
        let file = try load()
        let isKnown = try await credentials(for: registry) != nil
        if let helper = helper(for: registry, file) { try await helper.erase(RegistryName.login(for: registry)) }
        guard case .object(let logins)? = file["auths"],
            logins.keys.contains(where: { RegistryName.of(login: $0) == registry })
        else { return isKnown }
        _ = try change(file, registry) { _ in }
        return true
    }

    // MARK: The file

    private func load() throws(Failure) -> JSONValue {
        guard let path, Files.exists(path) else { return .object([:]) }
        do {
            let bytes = Array(SavedText.withoutMark(try Files.read(path, limit: Self.sizeLimit)))
            if bytes.allSatisfy(" \t\r\n".utf8.contains) { return .object([:]) }
            return try HTTPJSON.decode(JSONValue.self, from: bytes)
        } catch let error as SystemError {
            throw Failure("\(path): \(error.reason)")
        } catch {
            throw Failure("\(path): \(error)", hint: "Fix the file, or move it away and log in again.")
        }
    }

    /// Writes the file with the registry's former logins gone; all else in it stays. Answers its path.
    private func change(
        _ file: JSONValue, _ registry: String, _ add: (inout [String: JSONValue]) -> Void
    ) throws(Failure) -> String {
        guard let path else { throw Failure("cannot save the login because $HOME is not set") }
        var logins: [String: JSONValue] = [:]
        if case .object(let former)? = file["auths"] {
            logins = former.filter { RegistryName.of(login: $0.key) != registry }
        }
        add(&logins)
        // What a link points to is replaced, not the link.
        let resolved = realpath(path, nil)
        defer { free(resolved) }
        let place = resolved.map { String(cString: $0) } ?? path
        do {
            try Files.createDirectories(Files.parent(of: path), mode: 0o700)
            try Files.replace(
                place, with: Array((file.setting("auths", .object(logins)).pretty + "\n").utf8), mode: 0o600)
        } catch {
            throw Failure("\(path): \(error)")
        }
        return path
    }

    /// The program that keeps the registry's login, where the file names one.
    private func helper(for registry: String, _ file: JSONValue) -> CredentialHelper? {
        let own = file["credHelpers"]?[RegistryName.login(for: registry)] ?? file["credHelpers"]?[registry]
        return (own?.text ?? file["credsStore"]?.text).flatMap { $0.isEmpty ? nil : CredentialHelper(name: $0) }
    }
}
