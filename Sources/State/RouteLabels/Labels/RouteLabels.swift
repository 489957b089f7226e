public import Model
import Platform

/// The labels `martlet.route` and `martlet.routes.NAME`. Each lists routes, and the labels below it are their options.
public enum RouteLabels {
    /// Whether it is one of these labels, or a misspelled one.
    public static func isLabel(_ name: String) -> Bool { name.hasPrefix(bytes: Label.route.name) }

    /// Whether a service has any of these labels.
    public static func areIn(_ labels: [String: String]?) -> Bool { labels?.keys.contains(where: isLabel) ?? false }

    /// Whether the labels ask for a TCP route.
    public static func haveTCPRoute(_ labels: [String: String]?) -> Bool {
        (labels ?? [:]).contains { label, value in
            guard isLabel(label), let parts = parts(of: label), parts.option == nil else { return false }
            return RouteValue.list(value).contains { tcpPorts(in: $0) != nil }
        }
    }

    /// The two ports in `PUBLIC[:TARGET]/tcp`; nil for other routes.
    private static func tcpPorts(in route: String) -> (public: Substring, target: Substring)? {
        guard route.hasSuffix("/tcp"), case (let port, let target) = route.dropLast(4).cut(byte: ":"),
            port.utf8.allSatisfy(\.isDigit)
        else { return nil }
        return (port, target ?? port)
    }

    /// The names of those of these labels that list routes, and are no options.
    public static func lists(in labels: [String: String]) -> [String] {
        labels.keys.filter { parts(of: $0)?.list == $0 }.sorted()
    }

    /// The names of the options whose list of routes is missing, sorted. Managers refuse such labels.
    public static func optionsWithoutRoute(in labels: [String: String]) -> [String] {
        labels.keys.filter { name in parts(of: name).map { labels[$0.list] == nil } ?? false }.sorted()
    }

    /// Moves these labels from the containers to the service, whose own labels win.
    public static func moveToService(in spec: inout ServiceSpec) {
        guard let own = spec.taskTemplate.containerSpec?.labels, areIn(own) else { return }
        spec.labels = own.filter { isLabel($0.key) }.merging(spec.labels ?? [:]) { $1 }
        spec.taskTemplate.containerSpec?.labels = own.filter { !isLabel($0.key) }
    }

    /// Reads `HOST[/PATH][:PORT]`, or `HOST:PORT/PATH` as in a URL, or `PORT[:PORT]/tcp`.
    public static func route(_ text: String) throws(RouteMistake) -> WebRoute {
        if let ports = tcpPorts(in: text) {
            return WebRoute(tcpPort: try RouteValue.port(ports.public), port: try RouteValue.port(ports.target))
        }
        guard text.cut(bytes: "://").after == nil else {
            throw RouteMistake(text, mustBe: "HOST[/PATH][:PORT], without a scheme")
        }
        let (before, after) = text.cut(byte: ":")
        let (host, path) = before.cut(byte: "/")
        let tail = after?.cut(byte: "/")
        guard path == nil || tail?.after == nil else { throw RouteMistake(text, mustBe: "HOST[/PATH][:PORT]") }
        return WebRoute(
            host: try RouteValue.host(host), path: try RouteValue.segments("/" + (path ?? tail?.after ?? "")),
            port: try tail.map(\.before).map(RouteValue.port))
    }

    /// The labels with their routes moved to other hosts. Options that belong to the former hosts are left out.
    ///
    /// - Parameter newHost: returns the host that takes the place of one, or nil to leave its routes out.
    public static func moving(_ labels: [String: String], to newHost: (String) -> String?) -> [String: String] {
        var result = labels.filter { !isLabel($0.key) }
        for (label, value) in labels.filter({ isLabel($0.key) }).sorted(by: { $0.key < $1.key }) {
            guard let (list, option) = parts(of: label) else { continue }
            if let option {
                if result[list] != nil, SettingTable.routeOptions[option]?.preview == .keep { result[label] = value }
                continue
            }
            let moved = value.split(byte: ",").map { String($0).trimmed }.compactMap { route -> String? in
                guard tcpPorts(in: route) == nil else { return nil }
                let name = route.prefix { $0 != "/" && $0 != ":" }
                return newHost(name.lowercased()).map { $0 + route.dropFirst(name.count) }
            }
            if !moved.isEmpty { result[label] = moved.joined(separator: ",") }
        }
        return result
    }

    /// The routes of all labels.
    static func routes(in labels: [String: String], _ listeners: ProxyListeners) throws(RouteMistake) -> [WebRoute] {
        var groups: [String: RouteGroup] = [:]
        for (label, value) in labels.filter({ isLabel($0.key) }).sorted(by: { $0.key < $1.key }) {
            do {
                guard let (list, option) = parts(of: label) else {
                    throw RouteMistake("there is no such label. Use \(Label.route) or \(Label.namedRoutes.prefix)NAME")
                }
                guard labels[list] != nil else {
                    throw RouteMistake(
                        "it needs the label \(RouteMistake.shown(list)). Add that, or set the option on the service that has the route"
                    )
                }
                if let option {
                    try groups[list, default: RouteGroup()].set(option, to: value)
                } else {
                    try groups[list, default: RouteGroup()].setRoutes(value)
                }
            } catch let mistake as RouteMistake {
                throw RouteMistake("the label \(RouteMistake.shown(label)) is wrong: \(mistake)")
            } catch { throw RouteMistake("\(error)") }
        }
        var routes: [WebRoute] = []
        for (list, group) in groups.sorted(by: { $0.key < $1.key }) {
            do { routes += try group.routes(listeners) } catch {
                throw RouteMistake("the label \(RouteMistake.shown(list)) is wrong: \(error)")
            }
        }
        guard routes.count <= RouteSet.limit else {
            throw RouteMistake("a service can have at most \(RouteSet.limit) routes")
        }
        if let clash = routes.firstClash { throw RouteMistake("the labels give the route \(clash.place) twice") }
        return routes
    }

    /// The label that lists the routes, and the option that this one sets for them.
    private static func parts(of label: String) -> (list: String, option: String?)? {
        if label == Label.route.name { return (label, nil) }
        if let option = label.after(bytes: Label.routeOptions.prefix) { return (Label.route.name, String(option)) }
        guard let (name, option) = label.after(bytes: Label.namedRoutes.prefix)?.cut(byte: "."), !name.isEmpty else {
            return nil
        }
        return (Label.namedRoutes.prefix + name, option.map(String.init))
    }

    /// The labels with other names for the secrets, or the configs, that they name.
    public static func renaming<Failure: Error>(
        _ kind: AccessPolicy.Kind, in labels: [String: String], _ rename: (String) throws(Failure) -> String
    ) throws(Failure) -> [String: String] {
        var result = labels
        for (label, value) in labels.sorted(by: { $0.key < $1.key })
        where parts(of: label)?.option.flatMap({ RouteGroup.fileKinds[$0] }) == kind {
            let names = RouteValue.list(value)
            let renamed = try names.map(rename)
            if renamed != names { result[label] = renamed.joined(separator: ",") }
        }
        return result
    }

    /// The names of the secrets, or the configs, that the labels name.
    public static func files(_ kind: AccessPolicy.Kind, in labels: [String: String]?) -> [String] {
        var names: [String] = []
        _ = renaming(kind, in: (labels ?? [:]).filter { isLabel($0.key) }) { name in
            names.append(name)
            return name
        }
        return names
    }
}
