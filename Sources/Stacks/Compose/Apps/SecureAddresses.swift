import Platform

/// Turns the `http://` and `ws://` addresses of an application's own hosts into those at which the proxy serves it.
struct SecureAddresses {
    /// The ports of the containers behind each host. Templates name them in addresses, although browsers never reach them.
    let ports: [String: Set<String>]
    /// `:8443`; empty for the usual port of HTTPS.
    let portSuffix: String

    /// - Parameter expand: replaces the variables in a part of the text. The text keeps its own.
    func secured(_ text: String, expand: (String) -> String = { $0 }) -> String {
        var (result, rest) = ("", text[...])
        while case (let before, let after?) = rest.cut(bytes: "://") {
            let (scheme, host) = (Self.lastWord(of: before), Self.firstWord(of: after))
            rest = after
            guard let secure = ["http": "https", "ws": "wss", "https": "https", "wss": "wss"][expand(String(scheme))],
                let known = ports[expand(String(host)).lowercased()]
            else {
                result += before + "://"
                continue
            }
            rest = after[host.endIndex...]
            if let port = rest.after(bytes: ":").map(Self.firstWord) {
                // Another port is published, or is meant for something else.
                guard known.union(["80", "443"]).contains(expand(String(port))) else {
                    result += before + "://" + host
                    continue
                }
                rest = rest[port.endIndex...]
            }
            result += before[..<scheme.startIndex] + secure + "://" + host + portSuffix
        }
        return result + rest
    }

    /// The scheme or the variable at the end of a text.
    private static func lastWord(of text: Substring) -> Substring {
        if text.hasSuffix("}"), let dollar = text.lastIndex(byte: "$") { return text[dollar...] }
        return Substring(text.utf8.suffix(text.utf8.reversed().prefix(while: \.isLetter).count))
    }

    /// The host or port at the start of a text, with the variables in it.
    private static func firstWord(of text: Substring) -> Substring {
        var (depth, previous) = (0, UInt8(0))
        return Substring(
            text.utf8.prefix { byte in
                defer { previous = byte }
                if byte == UInt8(ascii: "{"), previous == UInt8(ascii: "$") { depth += 1 }
                guard depth > 0 else { return byte.isAlphanumeric || ".-_$".utf8.contains(byte) }
                if byte == UInt8(ascii: "}") { depth -= 1 }
                return true
            })
    }
}
