import FoundationEssentials
import HTTP
import Platform

/// A volume driver of another program, asked over HTTP.
///
/// Source: docker/cli, "Docker volume plugins" and "Docker Plugin API".
struct VolumePlugin: Sendable {
    /// A volume as the plugin knows it.
    struct KnownVolume: Decodable, Sendable {
        var name: String
        var mountpoint: String?
        enum CodingKeys: String, CodingKey {
            case name = "Name"
            case mountpoint = "Mountpoint"
        }
    }

    private struct Call: Encodable {
        var name: String?
        var id: String?
        var options: [String: String]?
        enum CodingKeys: String, CodingKey {
            case name = "Name"
            case id = "ID"
            case options = "Opts"
        }
    }

    private struct Answer: Decodable {
        struct Capabilities: Decodable {
            var scope: String?
            enum CodingKeys: String, CodingKey { case scope = "Scope" }
        }

        var error: String?
        var implements: [String]?
        var mountpoint: String?
        var volume: KnownVolume?
        var volumes: [KnownVolume]?
        var capabilities: Capabilities?
        enum CodingKeys: String, CodingKey {
            case error = "Err"
            case implements = "Implements"
            case mountpoint = "Mountpoint"
            case volume = "Volume"
            case volumes = "Volumes"
            case capabilities = "Capabilities"
        }
    }

    /// A plugin may mount a network file system before it answers.
    private static let timeout: Duration = .seconds(120)
    private static let answerBytes = 4 << 20
    private static let contentType = "application/vnd.docker.plugins.v1.1+json"

    let name: String
    private let client: HTTPClient

    /// Says hello to the plugin at that address.
    static func activate(_ name: String, at address: SocketAddress, loop: EventLoop) async throws -> VolumePlugin {
        var limits = HTTPClientLimits()
        limits.responseTimeout = timeout
        // A kept connection may lead to a plugin that has been restarted.
        limits.idleConnections = 0
        let plugin = VolumePlugin(name: name, client: HTTPClient(address, loop: loop, limits: limits))
        let answer = try await plugin.call("Plugin.Activate", Call())
        guard answer.implements?.contains("VolumeDriver") == true else {
            throw EngineError(.invalid, "plugin \"\(name)\" does not implement the requested interface VolumeDriver")
        }
        return plugin
    }

    func create(_ volume: String, options: [String: String]) async throws {
        _ = try await call("VolumeDriver.Create", Call(name: volume, options: options))
    }

    func remove(_ volume: String) async throws { _ = try await call("VolumeDriver.Remove", Call(name: volume)) }

    /// Mounts a volume for a container; answers where it is on the host.
    func mount(_ volume: String, for id: String) async throws -> String {
        let path = try await call("VolumeDriver.Mount", Call(name: volume, id: id)).mountpoint ?? ""
        guard path.hasPrefix("/") else {
            throw EngineError(.runtime, "plugin \"\(name)\" did not say where it mounted volume \(volume)")
        }
        return path
    }

    func unmount(_ volume: String, for id: String) async throws {
        _ = try await call("VolumeDriver.Unmount", Call(name: volume, id: id))
    }

    /// Nil if the plugin does not know it.
    func volume(_ volume: String) async throws -> KnownVolume? {
        do { return try await call("VolumeDriver.Get", Call(name: volume)).volume } catch let error as EngineError {
            guard error.code == .runtime else { throw error }
            return nil
        }
    }

    func volumes() async throws -> [KnownVolume] { try await call("VolumeDriver.List", Call()).volumes ?? [] }

    /// `local`, or `global` for volumes that are the same on every node.
    func scope() async -> String {
        (try? await call("VolumeDriver.Capabilities", Call()))?.capabilities?.scope == "global" ? "global" : "local"
    }

    private func call(_ method: String, _ body: Call) async throws -> Answer {
        let response: HTTPResponse
        do {
            response = try await client.send(
                HTTPRequest(
                    .post, "/" + method,
                    headers: ["Accept": Self.contentType, "Content-Type": Self.contentType],
                    body: HTTPBody(try JSON.encode(body))))
        } catch {
            throw EngineError(.unsupported, "plugin \"\(name)\" does not respond", cause: error)
        }
        let bytes = try await response.body.collect(upTo: Self.answerBytes)
        let answer = try? JSON.decode(Answer.self, from: bytes)
        if let error = answer?.error, !error.isEmpty {
            throw EngineError(.runtime, "\(method): \(error.prefix(1_000))")
        }
        guard response.status.isSuccess, let answer else {
            throw EngineError(.runtime, "\(method): plugin \"\(name)\" responded with status \(response.status.code)")
        }
        return answer
    }
}
