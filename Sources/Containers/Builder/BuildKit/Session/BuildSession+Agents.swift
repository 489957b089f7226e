import GRPC
import Platform

/// SSH agents of the client.
///
/// Source: moby/buildkit, session/sshforward/ssh.proto.
extension BuildSession: BuildAgents {
    private static let service = "/moby.sshforward.v1.SSH"

    func has(_ id: String) async throws -> Bool {
        guard supports("\(Self.service)/CheckAgent") else { return false }
        do {
            _ = try await client.call("\(Self.service)/CheckAgent", ProtobufWriter.message { $0.text(1, id) })
            return true
        } catch is GRPCStatus {
            // It says that there is none of that ID.
            return false
        }
    }

    func serve(_ program: any ByteStream, by id: String) async {
        let metadata = [HeaderField("buildkit.ssh.id", id)]
        guard let call = try? client.begin("\(Self.service)/ForwardAgent", metadata: metadata) else { return }
        await withTaskGroup(of: Void.self) { group in
            group.addTask {
                while let bytes = try? await program.read(upTo: 32 << 10), !bytes.isEmpty {
                    guard (try? await call.send(BytesMessage.encode(bytes))) != nil else { return }
                }
            }
            group.addTask {
                while let message = try? await call.receive(), let bytes = try? BytesMessage(message).data {
                    guard (try? await program.write(bytes)) != nil else { return }
                }
            }
            await group.next()
            group.cancelAll()
        }
    }
}
