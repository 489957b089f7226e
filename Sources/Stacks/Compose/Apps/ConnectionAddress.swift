import Model
import Platform

/// A URL of the form `SCHEME://USER:PASSWORD@HOST:PORT/NAME`. Missing parts are empty, and none is decoded.
package struct ConnectionAddress: Equatable {
    package let user: String
    package let password: String
    package let host: String
    package let port: String
    package let name: String

    /// Also accepts a text without a scheme, such as `db:5432`.
    package init(_ text: some StringProtocol) {
        let whole = String(text)
        let rest = whole.cut(bytes: "//").after ?? whole[...]
        let at = rest.lastIndex(byte: "@")
        let login = rest[..<(at ?? rest.startIndex)].cut(byte: ":")
        let place = rest[(at.map(rest.utf8.index(after:)) ?? rest.startIndex)...].cut(byte: "?").before.cut(byte: "/")
        let server = place.before.cut(byte: ":")
        (user, password) = (String(login.before), String(login.after ?? ""))
        (host, port) = (String(server.before), String(server.after ?? ""))
        name = String(place.after ?? "")
    }

    /// Whether a variable as `NAME=VALUE`, or an argument, has one of the hosts as an address.
    ///
    /// The bare name counts only in a setting such as `DB_HOST`, because users and drivers are often named like their server.
    package static func isNamed(_ hosts: Set<String>, in text: String) -> Bool {
        text.utf8.split { " \t\n,;&()'\"".utf8.contains($0) }.contains { bytes in
            let word = String(decoding: bytes, as: UTF8.self)
            let (key, after) = word.cut(byte: "=")
            let isSetting = after != nil && !key.contains(byte: "/")
            let value = isSetting ? after ?? "" : word[...]
            let address = ConnectionAddress(value)
            guard hosts.contains(address.host) else { return false }
            return UInt16(address.port) != nil || value.contains(byte: "@") || value.cut(bytes: "//").after != nil
                || isSetting && ["host", "server", "addr"].contains { key.lowercased().cut(bytes: $0).after != nil }
        }
    }
}

extension Stack {
    /// The variables and commands that have one of the hosts as an address, as `SERVICE (VARIABLE)`.
    ///
    /// - Parameter skipped: the name of a service in the files.
    package func settings(naming hosts: Set<String>, except skipped: String?) -> [String] {
        services.filter { $0.key != skipped }.flatMap { service -> [String] in
            let container = service.spec.taskTemplate.containerSpec
            let hidden = (container?.secrets ?? []).compactMap { reference -> String? in
                guard let variable = reference.file?.variable,
                    let data = files.first(where: { $0.kind == .secret && $0.spec.name == reference.name })?.spec.data
                else { return nil }
                return "\(variable)=\(String(decoding: data.bytes, as: UTF8.self))"
            }
            let isNamed = { (text: String) in ConnectionAddress.isNamed(hosts, in: text) }
            var names = ((container?.env ?? []) + hidden).filter(isNamed).map { String($0.cut(byte: "=").before) }
            let command: [String] = (container?.command ?? []) + (container?.args ?? [])
            if command.contains(where: isNamed) { names.append("command") }
            return names.map { "\(service.key) (\($0))" }
        }
    }
}
