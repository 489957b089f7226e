import APIClient
import Platform

/// A container's place on a network as users write it: `app`, or `name=app,alias=web,ip=10.0.0.5`.
struct ContainerEndpoint {
    let network: String
    private var aliases: [String] = []
    private var addresses: [String: JSONValue] = [:]
    private var others: [String: JSONValue] = [:]

    /// - Throws: `UsageError` for an unknown field.
    init(_ text: String) throws(UsageError) {
        guard text.contains(byte: "=") else {
            network = text
            return
        }
        var name: String?
        for field in text.split(byte: ",") {
            let (key, value) = String(field).split(at: "=")
            switch key {
            case "name": name = value
            case "alias": aliases.append(value ?? "")
            case "ip": addresses["IPv4Address"] = .string(value ?? "")
            case "ip6": addresses["IPv6Address"] = .string(value ?? "")
            case "mac-address": others["MacAddress"] = .string(value ?? "")
            default:
                throw UsageError(
                    "network '\(text)': unknown field '\(key)'. Fields are name, alias, ip, ip6 and mac-address")
            }
        }
        guard let name, !name.isEmpty else { throw UsageError("network '\(text)': name=NETWORK is missing") }
        network = name
    }

    /// Adds what options of their own say of the first network.
    mutating func add(_ arguments: Arguments) {
        aliases += arguments.values("network-alias")
        if let address = arguments.value("ip") { addresses["IPv4Address"] = .string(address) }
        if let address = arguments.value("ip6") { addresses["IPv6Address"] = .string(address) }
        if arguments.flag("link-local-ip") { addresses["LinkLocalIPs"] = .list(arguments.values("link-local-ip")) }
    }

    var isPlain: Bool { aliases.isEmpty && addresses.isEmpty && others.isEmpty }

    /// As `NetworkingConfig.EndpointsConfig` has it.
    var settings: JSONValue {
        var settings = others
        if !aliases.isEmpty { settings["Aliases"] = .list(aliases) }
        if !addresses.isEmpty { settings["IPAMConfig"] = .object(addresses) }
        return .object(settings)
    }
}
