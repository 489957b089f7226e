import APIClient
package import HTTP
import Model
import Platform

/// `POST /hooks/STACK` and `/hooks/STACK/images` under the dashboard's host. A webhook only makes the leader look at the repository, or
/// for newer images: its body is never read as anything but the input of its signature.
extension GitHost {
    /// GitHub sends up to 25 MB, which only a push of thousands of commits reaches. The next look finds that push in any case.
    private static let webhookBytes = 4 << 20

    /// Answers the request of a git host. An unknown stack gets the same answer as a wrong signature.
    package func respond(toWebhook request: HTTPRequest) async throws -> HTTPResponse {
        let refusal = HTTPError(.forbidden, "the stack has no webhook with this secret")
        let (name, part) = (request.path.after(bytes: ProxyRoute.webhookPath + "/") ?? "").cut(byte: "/")
        let (stack, isForImages) = (String(name), part == "images")
        guard request.method == .post, part == nil || isForImages,
            let settings = await clusterState?.settings.first(where: { $0.id == stack }),
            let secret = isForImages ? settings.imageWebhookSecret : settings.upstream?.webhookSecret
        else { throw refusal }
        let body = try await request.body.collect(upTo: Self.webhookBytes)
        guard Self.isSigned(request.headers, body: body, with: secret) || isForImages && Self.names(secret, request)
        else {
            throw refusal
        }
        try await engine(as: .daemon).call(
            .post, ["cluster", "stacks", stack] + (isForImages ? ["images", "look"] : ["look"]),
            query: [("detach", "1")])
        return HTTPResponse(.noContent)
    }

    /// Docker Hub can only call a URL. Other registries send a header.
    private static func names(_ secret: String, _ request: HTTPRequest) -> Bool {
        [request.query["secret"], request.headers["Authorization"]?.words.last.map(String.init)].contains { given in
            Digest.constantTimeEqual(Array((given ?? "").utf8), Array(secret.utf8))
        }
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
