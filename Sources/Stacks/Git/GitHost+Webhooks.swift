import APIClient
package import HTTP
import Model
import Platform

/// `POST /hooks/STACK` under the dashboard's host. A webhook only makes the leader look at the repository: its body is never read as
/// anything but the input of its signature.
extension GitHost {
    /// GitHub sends up to 25 MB, which only a push of thousands of commits reaches. The next look finds that push in any case.
    private static let webhookBytes = 4 << 20

    /// Answers the request of a git host. An unknown stack gets the same answer as a wrong signature.
    package func respond(toWebhook request: HTTPRequest) async throws -> HTTPResponse {
        let refusal = HTTPError(.forbidden, "the stack has no webhook with this secret")
        guard request.method == .post,
            let stack = request.path.after(bytes: ProxyRoute.webhookPath + "/").map(String.init),
            let secret = await clusterState?.settings.first(where: { $0.id == stack })?.upstream?.webhookSecret,
            Self.isSigned(request.headers, body: try await request.body.collect(upTo: Self.webhookBytes), with: secret)
        else { throw refusal }
        try await engine(as: .daemon).call(.post, ["cluster", "stacks", stack, "look"])
        return HTTPResponse(.noContent)
    }

    /// GitHub and Gitea send an HMAC of the body. GitLab sends the secret itself.
    static func isSigned(_ headers: HTTPHeaders, body: [UInt8], with secret: String) -> Bool {
        let signature = Digest.hex(Digest.hmacSHA256(key: Array(secret.utf8), message: body))
        let proofs = [
            "X-Hub-Signature-256": "sha256=" + signature, "X-Gitea-Signature": signature, "X-Gitlab-Token": secret,
        ]
        return proofs.contains { name, proof in
            headers[name].map { Digest.constantTimeEqual(Array($0.utf8), Array(proof.utf8)) } ?? false
        }
    }
}
