import Model
import Platform
import RouteLabels

/// The hosts of a preview.
extension Stack {
    /// The variable that tells the tasks of a preview where it is served.
    public static let urlVariable = "MARTLET_URL"
    /// The longest label of a host name (RFC 1035, 2.3.4).
    private static let labelBytes = 63

    /// Replaces the routes of Traefik's labels by Martlet's own. A Traefik of the user would take copies of the labels for the routers
    /// of the stack itself.
    ///
    /// - Returns: the hosts that a preview must not serve, because labels cannot express the protection of one of their routes. Its
    ///   requests would go to another route of that host.
    mutating func convertTraefikRoutes(_ settings: ProxySettings) -> Set<String> {
        var closed: Set<String> = []
        for index in services.indices {
            let own = Set(RouteSet(of: services[index].spec, ProxySettings()).routes.map(\.place))
            let routes = RouteSet(of: services[index].spec, settings).routes.filter {
                !own.contains($0.place) && $0.tcpPort == nil
            }
            // A router for plain HTTP may have the place of one for HTTPS, which counts.
            var places: Set<String> = []
            for route in routes.filter({ $0.tls != .off }) + routes.filter({ $0.tls == .off }) {
                guard let options = Self.labels(for: route) else {
                    guard closed.insert(route.host.text).inserted else { continue }
                    notices.append(
                        Notice(
                            "\(copyNoun) does not serve \(route.host), because it cannot have the protection of its router. Use martlet.route",
                            subject: "service \(services[index].key)", at: services[index].place))
                    continue
                }
                // Labels match whole segments, which would open the paths below an exact one.
                let place = route.host.text + route.path
                guard route.reachesTasks, route.match != .exact, !own.contains(place), places.insert(place).inserted
                else { continue }
                let label = "\(Label.namedRoutes.prefix)traefik-\(places.count)"
                services[index].spec.labels?[label] = place + (route.port.map { ":\($0)" } ?? "")
                for (option, value) in options { services[index].spec.labels?["\(label).\(option)"] = value }
            }
        }
        return closed
    }

    /// The options of a route as labels have them; nil if they cannot keep out those whom the route keeps out.
    private static func labels(for route: WebRoute) -> [String: String]? {
        let options = route.options
        guard options.login == nil, options.forwardAuth == nil,
            options.rewrites?.contains(where: { $0.status == nil }) != true,
            route.problem == nil,
            options.allowedRanges.map({ !$0.isEmpty && route.match == .segments }) ?? true
        else { return nil }
        var labels: [String: String] = [:]
        labels["allow"] = options.allowedRanges?.joined(separator: ",")
        labels["protocol"] = options.upstream?.rawValue
        labels["strip-path"] = options.strippedPrefix == nil ? nil : "true"
        labels["tls"] = route.tls == .passthrough ? "passthrough" : nil
        for field in options.requestHeaders ?? [] { labels["request-header.\(field.name)"] = field.value }
        for field in options.responseHeaders ?? [] { labels["header.\(field.name)"] = field.value }
        return labels
    }

    /// Gives the preview a host for each host of its routes, and tells the tasks their URL. The first host of the first service in the
    /// files becomes `host`, and `api.shop.example` after it becomes `PREVIEW-api.DOMAIN`.
    ///
    /// - Parameter host: nil leaves out all routes.
    mutating func moveRoutes(to host: String?, except closed: Set<String>, _ listeners: ProxyListeners) {
        var hosts: [String: String] = [:]
        var first: [Int: String] = [:]
        for index in services.indices.sorted(by: { services[$0].position < services[$1].position }) {
            var origins: Set<String> = []
            services[index].spec.labels = RouteLabels.moving(services[index].spec.labels ?? [:]) { former in
                guard let host, !closed.contains(former) else { return nil }
                let moved = hosts[former] ?? Self.host(for: former, beside: host, taken: Set(hosts.values))
                hosts[former] = moved
                first[index] = first[index] ?? moved
                origins.insert("\(moved)=\(former)")
                return moved
            }
            services[index].spec.labels?[Label.previewHosts.name] =
                origins.isEmpty ? nil : origins.sorted().joined(separator: ",")
        }
        guard let host, !hosts.isEmpty else { return }
        for index in services.indices {
            let others = (services[index].spec.taskTemplate.containerSpec?.env ?? []).filter {
                !$0.hasPrefix(bytes: Self.urlVariable + "=")
            }
            let url = listeners.origin(of: first[index] ?? host, isSecure: true)
            services[index].spec.taskTemplate.containerSpec?.env = others + ["\(Self.urlVariable)=\(url)"]
        }
    }

    /// Gives the routes the protections that they have in the stack itself, which may come from its override or a change by hand.
    ///
    /// - Parameter closed: gets the hosts that cannot have them.
    mutating func inheritProtections(
        of parent: [ServiceSpec], _ proxy: ProxySettings, closing closed: inout Set<String>
    ) {
        var specs = services.map(\.spec)
        let protections = RouteProtections(of: parent, readsTraefikLabels: proxy.readsTraefikLabels == true)
        for host in protections.pass(toPreview: &specs).sorted() where closed.insert(host).inserted {
            let advice =
                production == nil
                ? "Give previews their own with 'clusterctl stack configure \(parent.first?.stack ?? "")' and "
                    + "--preview-auth or --preview-allow"
                : "Give it its own with 'clusterctl staging configure \(name)' and --auth or --allow"
            notices.append(
                Notice(
                    "\(copyNoun) does not serve \(host), because it cannot have the protection of its stack. \(advice)",
                    at: nil))
        }
        for (index, spec) in specs.enumerated() { services[index].spec = spec }
    }

    /// Gives all routes the protection that the owner of the stack has chosen, in place of that in the branch.
    mutating func protectRoutes(_ options: StackSettings.PreviewOptions) {
        for index in services.indices {
            for list in RouteLabels.lists(in: services[index].spec.labels ?? [:]) {
                if let ranges = options.allow { services[index].spec.labels?["\(list).allow"] = ranges }
                if let users = options.auth { services[index].spec.labels?["\(list).auth"] = users }
            }
        }
    }

    private static func host(for former: String, beside main: String, taken: Set<String>) -> String {
        guard !taken.isEmpty else { return main }
        let (name, domain) = main.cut(byte: ".")
        let word = former.cut(byte: ".").before
        let plain = "\(name)-\(word).\(domain ?? "")"
        guard taken.contains(plain) || word == "*" || name.utf8.count + word.utf8.count >= labelBytes else {
            return plain
        }
        return "\(name.prefix(labelBytes - 7))-\(Digest.hex(Digest.sha256(former).prefix(3))).\(domain ?? "")"
    }
}
