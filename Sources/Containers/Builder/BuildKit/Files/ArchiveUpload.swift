import GRPC
import HTTP
import Platform

/// Archives that clients send as a whole context: `docker build - <site.tar`.
enum ArchiveUpload {
    /// How options name an archive that the client has.
    private static let address = "http://buildkit-session"

    /// Unpacks the archive that an option names; nil for another place.
    ///
    /// Source: moby/buildkit, session/upload.
    static func find(_ remote: String, _ session: BuildSession) -> (@Sendable (BuildContext) async throws -> Void)? {
        guard let path = remote.after(bytes: address), path.utf8.first == UInt8(ascii: "/") else { return nil }
        let metadata = [HeaderField("urlpath", String(path)), HeaderField("urlhost", "buildkit-session")]
        return { context in
            let call = try session.client.begin("/moby.upload.v1.Upload/Pull", metadata: metadata)
            try await context.unpack(CallMessages(call: call) { try BytesMessage($0).data })
        }
    }
}
