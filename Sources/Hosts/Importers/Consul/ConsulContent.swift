import APIClient
import HTTP
import Platform

/// The keys and service instances of a Consul, or of the cluster, which has the same API.
package struct ConsulContent: Sendable {
    /// A key with its value.
    package struct Key: Decodable, Sendable, Equatable {
        package var key: String
        package var flags: UInt64
        /// Base64.
        package var value: String?
        /// The session that holds its lock.
        var session: String?

        enum CodingKeys: String, CodingKey {
            case key = "Key"
            case flags = "Flags"
            case value = "Value"
            case session = "Session"
        }
    }

    /// Returns the answer to `GET /v1/PATH?QUERY`, or nil for status 404.
    package typealias Reader = (_ path: [String], _ query: [String]) async throws -> [UInt8]?

    var keys: [Key] = []
    /// Entries of `/v1/health/service/NAME`.
    var instances: [JSONValue] = []
}

extension ConsulContent {
    /// Reads the keys that begin with a prefix, and all instances unless `withServices` is false.
    package init(prefix: String, withServices: Bool, read: Reader) async throws {
        keys =
            try await read(["kv", prefix], ["recurse", "consistent"]).map { try HTTPJSON.decode([Key].self, from: $0) }
            ?? []
        guard withServices else { return }
        let services = try HTTPJSON.decode(
            JSONValue.self, from: try await read(["catalog", "services"], ["consistent"]) ?? [])
        for name in services.members("").keys.sorted() {
            instances += try HTTPJSON.decode(
                [JSONValue].self, from: try await read(["health", "service", name], ["consistent"]) ?? [])
        }
    }
}
