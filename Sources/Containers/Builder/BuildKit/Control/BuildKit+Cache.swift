import Engine
import GRPC
import Platform

/// The build cache, as `docker buildx du` and `docker buildx prune` see it.
///
/// Source: moby/buildkit, api/services/control/control.proto.
extension BuildKit {
    private struct PruneRequest {
        var removesAll = false
        /// Nanoseconds since the last use.
        var keptTime: Int64 = 0
        var keptBytes: Int64 = 0

        init(_ message: [UInt8]) throws {
            var reader = ProtobufReader(message)
            while let field = try reader.next() {
                switch field.number {
                case 1:
                    let filter = try field.text()
                    guard filter.isEmpty else {
                        throw GRPCStatus(.unimplemented, "the filter \(filter.prefix(80)) is not supported yet")
                    }
                case 2: removesAll = try field.flag()
                case 3: keptTime = try max(0, field.signed())
                // --reserved-space and --max-used-space: the larger one is kept.
                case 4, 5: keptBytes = try max(keptBytes, field.signed())
                case 6:
                    guard try field.signed() == 0 else {
                        throw GRPCStatus(.unimplemented, "--min-free-space is not supported yet")
                    }
                default: break
                }
            }
        }
    }

    func registerCache(in server: inout GRPCServer) {
        let cache = builder.cache
        server.answer("/moby.buildkit.v1.Control/DiskUsage") { _, _ in
            let items = try await runOnThread(named: "build-cache") { cache.items() }
            return ProtobufWriter.message { usage in for item in items { usage.message(1, item.usageRecord) } }
        }
        server.on("/moby.buildkit.v1.Control/Prune") { call in
            let request = try PruneRequest(try await call.onlyMessage())
            let removed = try await runOnThread(named: "build-prune") {
                var (kept, gone) = (request.keptBytes, [BuildCache.Item]())
                let oldest = node.time.wall + .nanoseconds(-request.keptTime)
                _ = cache.remove { item in
                    guard request.removesAll || !item.isShared, item.usedAt <= oldest else { return false }
                    kept -= item.bytes
                    let goes = kept < 0 || item.bytes == 0
                    if goes { gone.append(item) }
                    return goes
                }
                return gone
            }
            for item in removed { try await call.send(item.usageRecord) }
        }
    }
}

extension BuildCache.Item {
    fileprivate var usageRecord: [UInt8] {
        ProtobufWriter.message { record in
            record.text(1, id)
            record.flag(2, isFolder)
            record.integer(4, bytes)
            record.time(6, createdAt)
            record.time(7, usedAt)
            record.integer(8, 1)
            record.text(9, text)
            record.text(10, type)
            record.flag(11, isShared)
        }
    }
}
