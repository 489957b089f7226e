import GRPC
import Images

/// Information about the builder for clients.
///
/// Source: moby/buildkit, api/types/worker.proto and frontend/gateway/pb/gateway.proto.
enum WorkerMessages {
    /// The version of BuildKit whose protocol is spoken.
    private static let version = "v0.17.0"

    /// Abilities of `LLBBridge`, by the names in frontend/gateway/pb/caps.go.
    private static let abilities = [
        "solve.base", "return", "returnmap", "proto.refarray", "frontend.caps", "gateway.solve.metadata",
        "gateway.solve.evaluate", "gateway.evaluate", "reference.output", "frontend.inputs", "readfile",
        "statfile",
    ]

    /// What its definitions may have, by the names in solver/pb/caps.go: files of the client, of git repositories and of web servers.
    private static let operations = [
        "source.local", "source.git", "source.git.fullurl", "source.git.subdir", "source.http", "file.base",
        "constraints", "platform", "meta.description", "meta.ignorecache",
    ]

    /// `InfoResponse`.
    static var info: [UInt8] { ProtobufWriter.message { $0.message(1, buildKit) } }

    /// `ListWorkersResponse`.
    static func workers(id: String) -> [UInt8] { ProtobufWriter.message { $0.message(1, worker(id)) } }

    /// `PongResponse`.
    static func pong(id: String) -> [UInt8] {
        ProtobufWriter.message { pong in
            for ability in abilities { pong.message(1, capability(ability)) }
            for operation in operations { pong.message(2, capability(operation)) }
            pong.message(3, worker(id))
        }
    }

    private static func capability(_ name: String) -> [UInt8] {
        ProtobufWriter.message { capability in
            capability.text(1, name)
            capability.flag(2, true)
        }
    }

    private static func worker(_ id: String) -> [UInt8] {
        ProtobufWriter.message { worker in
            worker.text(1, id)
            worker.message(3) { platform in
                platform.text(1, BuildPlatform.current.architecture)
                platform.text(2, "linux")
            }
            worker.message(5, buildKit)
        }
    }

    private static let buildKit = ProtobufWriter.message { version in
        version.text(1, "github.com/moby/buildkit")
        version.text(2, Self.version)
    }
}
