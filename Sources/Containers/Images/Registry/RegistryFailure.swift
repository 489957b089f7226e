import Curl
import Platform

extension TransferResponse {
    private struct Failure: Decodable {
        struct Entry: Decodable {
            var code: String?
            var message: String?
        }
        var errors: [Entry]?
        /// Token servers have it under one of these names.
        var details: String?
        var message: String?
        var error: String?
    }

    /// Whether the server limits the requests or is out of order.
    var isBusy: Bool { status == 408 || status == 429 || status >= 500 }

    /// The error message in an answer: the registry's own words, or its status (distribution spec, error codes).
    var failureText: String {
        let failure = try? JSON.decodeLeniently(Failure.self, from: body)
        let entries = (failure?.errors ?? []).compactMap { entry in
            entry.message.flatMap { $0.isEmpty ? nil : $0 } ?? entry.code
        }
        let text =
            entries.isEmpty ? failure?.details ?? failure?.message ?? failure?.error : entries.joined(separator: "; ")
        guard let text, !text.isEmpty else { return "HTTP status \(status)" }
        // It goes to terminals and logs.
        return String(String.UnicodeScalarView(text.unicodeScalars.prefix(500).map { $0.value < 0x20 ? " " : $0 }))
            + " (HTTP status \(status))"
    }
}

extension RegistryClient {
    /// The same as an error that says which server it is, and what to do.
    nonisolated func failure(_ error: TransferError, at address: WebAddress) -> ImageError {
        let server = address.authority
        // Beside the registry itself there are token servers, storage and mirrors.
        let name =
            endpoint.address.host == address.host
            ? endpoint.name : "\(server), to which \(endpoint.name) refers,"
        switch error.reason {
        case .unreachable:
            let proxy =
                settings.httpsProxy.isEmpty
                ? "Check the name and this node's connection; behind a proxy, start clusterd with --https-proxy"
                : "Check the name and the proxy \(settings.httpsProxy)"
            return ImageError(.unavailable, "\(name) cannot be reached: \(error). \(proxy)")
        case .untrusted:
            return ImageError(
                .unavailable,
                "\(name) has no trusted certificate: \(error). If its certificate is from a CA of your own, store the CA's "
                    + "certificate as \(settings.certificates)/\(server)/ca.crt")
        case .notTLS:
            return ImageError(
                .unavailable,
                "\(name) has a TLS error: \(error). If it is meant to be used without encryption, start clusterd "
                    + "with --insecure-registry \(server)")
        case .closedInHandshake:
            return ImageError(
                .unavailable,
                "\(name) closes the connection during the TLS handshake: \(error). Try again later, and check the "
                    + "firewalls and proxies on the way")
        case .interrupted: return ImageError(.interrupted, "the connection to \(server) was interrupted: \(error)")
        case .malformed: return ImageError(.unavailable, "\(name) does not respond like a registry: \(error)")
        }
    }

    /// An answer that is an error, for what it was asked.
    nonisolated func failure(_ response: TransferResponse, _ subject: String) -> ImageError {
        let text = "\(subject): \(endpoint.name) responds: \(response.failureText)"
        switch response.status {
        case 401, 403:
            let advice =
                credentials == nil
                ? "To authenticate, \(endpoint.loginAdvice)" : "Check this user's permissions at the registry"
            return ImageError(.denied, "\(text). \(advice)")
        case 404: return ImageError(.notFound, text)
        default:
            var error = ImageError(.unavailable, text)
            error.isRegistryBusy = response.isBusy
            return error
        }
    }
}
