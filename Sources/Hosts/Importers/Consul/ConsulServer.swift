import APIClient
import Curl
import HTTP
import Platform

/// The Consul that is read. It gets only GET requests.
package struct ConsulServer: Sendable {
    /// Bytes of one answer, which may contain all keys.
    package static let answerLimit = 1 << 30

    /// The environment variables that `init` reads.
    package static let variables = ["HTTP_SSL", "HTTP_TOKEN", "HTTP_TOKEN_FILE", "CACERT", "CLIENT_CERT", "CLIENT_KEY"]
        .map { "CONSUL_" + $0 }

    private static let managementPolicy = "00000000-0000-0000-0000-000000000001"

    private let base: String
    private let token: String?
    private var settings = TransferSettings()
    private let pool = TransferPool()

    /// - Parameters:
    ///   - address: `[http[s]://]HOST:PORT`.
    ///   - environment: has the token and the TLS files in the variables that `consul` reads.
    package init(_ address: String, environment: [String: String]) throws {
        let variable = { (name: String) in environment["CONSUL_" + name].flatMap { $0.isEmpty ? nil : $0 } }
        let scheme =
            address.cut(bytes: "://").after != nil ? "" : variable("HTTP_SSL") == "true" ? "https://" : "http://"
        base = scheme + (address.hasSuffix("/") ? String(address.dropLast()) : address)
        token =
            try variable("HTTP_TOKEN_FILE").map { try SavedText(Files.read($0)).text.trimmed } ?? variable("HTTP_TOKEN")
        settings.authorities = try variable("CACERT").map { Array(try Files.readText($0).utf8) } ?? []
        (settings.clientCertificate, settings.clientKey) = (variable("CLIENT_CERT"), variable("CLIENT_KEY"))
    }

    /// Whether access control is off, or the token may read everything. Consul before 1.11 does not say when it filters an answer.
    package func readsEverything() async throws -> Bool {
        let response = try await get("/v1/acl/token/self", query: [])
        guard response.status != 401 else { return true }
        let hint = "Set CONSUL_HTTP_TOKEN to a token with the policy global-management."
        guard response.status != 403 || token == nil else {
            throw Failure("Consul does not know this token", hint: hint)
        }
        guard response.status != 403 else { return false }
        guard response.isSuccess, let own = try? HTTPJSON.decode(JSONValue.self, from: response.body) else {
            throw Failure(
                "\(base) is not Consul's HTTP API", hint: "Its address is usually http://HOST:8500, without a path.")
        }
        return own.items("Policies").contains { $0.string("ID") == Self.managementPolicy }
    }

    /// A `ConsulContent.Reader`. It refuses an answer from which Consul has removed what the token may not read.
    package func read(_ path: [String], query: [String]) async throws -> [UInt8]? {
        let target = "/v1/" + path.map(PercentCoding.encodePath).joined(separator: "/")
        let response = try await get(target, query: query)
        let hint = "Set CONSUL_HTTP_TOKEN to a token that can read all keys, services and nodes."
        // Without a token, Consul filters its answers and does not say so.
        guard response["x-consul-results-filtered-by-acls"] != "true",
            token != nil || response["x-consul-default-acl-policy"] != "deny"
        else { throw Failure("Consul hides a part of \(target)", hint: hint) }
        if response.status == 404, path.first == "kv" { return nil }
        guard response.isSuccess else {
            let text = String(decoding: response.body.prefix(200), as: UTF8.self).trimmed
            throw Failure(
                "Consul responds with \(response.status) for \(target): \(text)",
                hint: response.status == 403 ? hint : nil)
        }
        return response.body
    }

    private func get(_ target: String, query: [String]) async throws -> TransferResponse {
        guard let address = WebAddress(base + target + "?" + query.joined(separator: "&")) else {
            throw Failure("the address of Consul must be http://HOST:PORT or https://HOST:PORT")
        }
        var request = TransferRequest(address: address)
        request.limit = Self.answerLimit
        if let token { request.headers = [("X-Consul-Token", token)] }
        do { return try await pool.send(request, settings) } catch {
            throw Failure(
                "cannot read Consul at \(address.authority): \(error)",
                hint: "Check the address, and whether Consul serves http:// or https:// there.",
                exitStatus: Failure.Exit.unreachable)
        }
    }
}
