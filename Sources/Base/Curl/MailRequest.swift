import CCurl
import Glibc
import Platform
import Synchronization

/// A mail for an SMTP server outside of the cluster.
public struct MailRequest: Sendable {
    private enum Limits {
        /// Servers delay their greeting and their replies to deter and to scan for spam (RFC 5321, 4.5.3.2).
        static let greetingSeconds = 300
        static let replySeconds = 600
        static let totalSeconds = 900
        /// For a port that is known to wait for TLS instead of greeting.
        static let wrongPortSeconds = 10
        static let replyBytes = 2 << 10
    }

    /// The state that libcurl's callbacks share with the sender.
    private final class Dialogue: Sendable {
        let isCancelled = Atomic(false)
        /// The lines of the server's last reply, if that was an error.
        let refusal = Mutex<[UInt8]>([])

        func note(_ line: UnsafeRawBufferPointer) {
            let line = Array(line.prefix(Limits.replyBytes))
            refusal.withLock { refusal in
                if "45".utf8.contains(line.first ?? 0) {
                    if refusal.count < Limits.replyBytes { refusal += line }
                } else if !line.starts(with: "221".utf8) {
                    // 221 is the reply to the QUIT that follows an error.
                    refusal = []
                }
            }
        }
    }

    /// `smtp://HOST:PORT` or `smtps://HOST:PORT`.
    public let server: String
    public let from: String
    public let to: [String]
    /// Sent only over TLS, to a server that has proved who it is.
    public var login: (user: String, password: String)?
    /// The name in `EHLO`, for which `isHostName` holds; nil for the full name of this host, or without one the sender's domain.
    public var greeting: String?
    /// The header and the body (RFC 5322).
    public var message: [UInt8] = []

    /// Nil unless the server is an smtp or smtps URL without a user or a path, and all addresses are plain ones such as `a@example.com`.
    public init?(server: String, from: String, to: [String]) {
        let (scheme, rest) = server.cut(bytes: "://")
        guard scheme == "smtp" || scheme == "smtps", let rest, !rest.contains(byte: "#"),
            WebAddress("http://\(rest)")?.target == "/", !to.isEmpty, ([from] + to).allSatisfy(Self.isAddress)
        else { return nil }
        (self.server, self.from, self.to) = (server, from, to)
    }

    /// Whether the text can stand in an SMTP command and in a header field without quoting.
    private static func isAddress(_ text: String) -> Bool {
        let parts = text.split(byte: "@", omittingEmptySubsequences: false)
        return text.utf8.count <= 254 && parts.count == 2 && parts.allSatisfy { TransferRequest.isToken(String($0)) }
    }

    /// Whether the text is a name of DNS, with or without dots.
    public static func isHostName(_ text: String) -> Bool {
        text.utf8.count <= 253
            && text.split(byte: ".", omittingEmptySubsequences: false).allSatisfy { label in
                (1...63).contains(label.utf8.count)
                    && label.utf8.allSatisfy { $0.isAlphanumeric || $0 == UInt8(ascii: "-") }
            } && !text.isEmpty
    }

    /// The name to greet with. libcurl would use the host's name up to its first dot, which many servers refuse (RFC 5321, 2.3.5).
    private func greetingName() -> String {
        if let greeting, Self.isHostName(greeting) { return greeting }
        let isFull = { (name: String) in
            Self.isHostName(name) && name.contains(byte: ".") && !name.hasPrefix(bytes: "localhost.")
        }
        var buffer = [CChar](repeating: 0, count: Int(NI_MAXHOST))
        gethostname(&buffer, buffer.count - 1)
        let own = String(decoding: buffer.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
        if isFull(own) { return own }
        if let canonical = Self.canonicalName(of: own), isFull(canonical) { return canonical }
        let domain = String(from.cut(byte: "@").after ?? "")
        return isFull(domain) ? domain : Self.isHostName(own) ? own : "localhost"
    }

    /// What `hostname --fqdn` prints. Blocks for as long as the name servers take.
    private static func canonicalName(of host: String) -> String? {
        var hints = addrinfo()
        hints.ai_flags = AI_CANONNAME
        var list: UnsafeMutablePointer<addrinfo>?
        guard getaddrinfo(host, nil, &hints, &list) == 0 else { return nil }
        defer { freeaddrinfo(list) }
        return list?.pointee.ai_canonname.map { String(cString: $0) }
    }

    private var lacksTLSForItsPort: Bool {
        server.after(bytes: "smtp:").flatMap { WebAddress("http:\($0)") }?.port == 465
    }

    /// Adds advice where the scheme does not suit the port. libcurl then reports only a timeout, or an error of OpenSSL.
    private func explained(_ error: TransferError) -> TransferError {
        var advice: String?
        if lacksTLSForItsPort {
            advice = "port 465 expects TLS from the start. Use smtps:// with it, or smtp:// with port 587"
        } else if server.hasPrefix(bytes: "smtps:"), error.reason == .notTLS {
            advice = "this port does not begin with TLS. Use smtp:// with it, or smtps:// with port 465"
        }
        return advice.map { TransferError(reason: error.reason, description: "\($0) (\(error))") } ?? error
    }

    /// Delivers the mail on a thread of its own, within 15 minutes. Cancelling the task interrupts it.
    ///
    /// - Throws: `MailRefusal` if the server has replied with an error, or else `TransferError`.
    public func send() async throws {
        let dialogue = Dialogue()
        try await withTaskCancellationHandler {
            try await runOnThread(named: "mail") { try deliver(dialogue) }
        } onCancel: {
            dialogue.isCancelled.store(true, ordering: .relaxed)
        }
    }

    private func deliver(_ dialogue: Dialogue) throws {
        guard let handle = CurlHandle() else {
            throw TransferError(reason: .unreachable, description: "libcurl has no memory")
        }
        let recipients = to.reduce(nil) { curl_slist_append($0, "<\($1)>") }
        defer { curl_slist_free_all(recipients) }
        handle.set(CURLOPT_MAIL_RCPT, pointer: recipients)
        configure(handle)
        watch(handle, dialogue)
        var unsent = message[...]
        try withUnsafeMutablePointer(to: &unsent) { unsent in
            handle.set(CURLOPT_READDATA, pointer: unsent)
            guard let error = handle.perform() else { return }
            let reply = dialogue.refusal.withLock { String(decoding: $0, as: UTF8.self) }
            throw reply.isEmpty ? explained(error) : MailRefusal(reply: reply)
        }
    }

    /// Sets the time limits, and the callbacks for replies and for cancellation.
    private func watch(_ handle: CurlHandle, _ dialogue: Dialogue) {
        handle.set(CURLOPT_CONNECTTIMEOUT, lacksTLSForItsPort ? Limits.wrongPortSeconds : Limits.greetingSeconds)
        // CURLOPT_SERVER_RESPONSE_TIMEOUT, which has another name in libcurl 7.76.
        handle.set(CURLoption(112), Limits.replySeconds)
        handle.set(CURLOPT_TIMEOUT, Limits.totalSeconds)
        handle.set(CURLOPT_NOPROGRESS, false)
        for option in [CURLOPT_HEADERDATA, CURLOPT_XFERINFODATA] {
            handle.set(option, pointer: Unmanaged.passUnretained(dialogue).toOpaque())
        }
        ccurl_set_data_function(handle.pointer, CURLOPT_HEADERFUNCTION) { bytes, size, count, context in
            let dialogue = context.map { Unmanaged<Dialogue>.fromOpaque($0).takeUnretainedValue() }
            dialogue?.note(UnsafeRawBufferPointer(start: bytes, count: size * count))
            return size * count
        }
        ccurl_set_progress_function(handle.pointer) { context, _, _, _, _ in
            guard let context else { return 0 }
            let dialogue = Unmanaged<Dialogue>.fromOpaque(context).takeUnretainedValue()
            return dialogue.isCancelled.load(ordering: .relaxed) ? 1 : 0
        }
    }

    private func configure(_ handle: CurlHandle) {
        // libcurl greets with the path of the URL.
        handle.set(CURLOPT_URL, server + (server.hasSuffix("/") ? "" : "/") + greetingName())
        handle.allow(protocols: CURLPROTO_SMTP | CURLPROTO_SMTPS)
        handle.set(CURLOPT_PROXY, "")
        handle.set(CURLOPT_NOSIGNAL, true)
        handle.set(CURLOPT_MAIL_FROM, "<\(from)>")
        handle.set(CURLOPT_SSLVERSION, Int(CURL_SSLVERSION_TLSv1_2))
        if let login {
            handle.set(CURLOPT_USE_SSL, CCURL_USESSL_ALL)
            handle.set(CURLOPT_USERNAME, login.user)
            handle.set(CURLOPT_PASSWORD, login.password)
        } else if server.hasPrefix(bytes: "smtp:") {
            // Opportunistic TLS (RFC 7435): a local relay often has a self-signed certificate, and plain text would be accepted too.
            handle.set(CURLOPT_USE_SSL, CCURL_USESSL_TRY)
            handle.set(CURLOPT_SSL_VERIFYPEER, false)
            handle.set(CURLOPT_SSL_VERIFYHOST, 0)
        }
        handle.set(CURLOPT_UPLOAD, true)
        ccurl_set_data_function(handle.pointer, CURLOPT_READFUNCTION) { bytes, size, count, context in
            guard let unsent = context?.assumingMemoryBound(to: ArraySlice<UInt8>.self) else { return 0 }
            let piece = unsent.pointee.prefix(size * count)
            UnsafeMutableRawBufferPointer(start: bytes, count: piece.count).copyBytes(from: piece)
            unsent.pointee.removeFirst(piece.count)
            return piece.count
        }
    }
}

/// An SMTP server has refused a mail or a login.
public struct MailRefusal: Error {
    /// The lines of the server's reply, with their codes. They may quote what it was sent.
    public let reply: String
}
