import Model
import Platform
import RouteLabels

/// The options that set the labels `martlet.route*`.
enum RouteArguments {
    private static let optionHelp = "Option of these routes, such as strip-path=true, sticky=true or auth=SECRET"

    static let options: [Syntax.Option] = [
        .repeated("route", "HOST[/PATH][:PORT]", "Host name to serve by HTTPS, and the port of the containers"),
        .repeated("route-opt", "KEY=VALUE", optionHelp),
    ]

    static let editOptions: [Syntax.Option] = [
        .repeated("route-add", "HOST[/PATH][:PORT]", "Route to add, or whose port to change"),
        .repeated("route-rm", "HOST[/PATH]", "Route to remove"),
        .repeated("route-opt", "KEY=VALUE", optionHelp),
        .repeated("route-opt-rm", "KEY", "Option of the routes to remove"),
    ]

    /// The labels with the routes and options of a command line. The options go with the last route.
    static func labels(_ given: [String: String]?, _ arguments: Arguments) throws(UsageError) -> [String: String]? {
        guard ["route", "route-add", "route-rm", "route-opt", "route-opt-rm"].contains(where: arguments.flag) else {
            return given
        }
        var labels = given ?? [:]
        var routes = RouteValue.list(labels[Label.route.name] ?? "")
        for option in ["route-rm", "route", "route-add"] {
            for word in arguments.values(option).flatMap({
                $0.split(byte: ",", omittingEmptySubsequences: false).map(String.init)
            }) {
                let place: String
                do { place = try RouteLabels.route(word).place } catch {
                    throw arguments.usage("--\(option): \(error)")
                }
                let index = routes.firstIndex { (try? RouteLabels.route($0).place) == place }
                if option == "route-rm", index == nil {
                    throw arguments.usage(
                        "--route-rm: the label \(Label.route) of the service has no route \(place)")
                }
                routes.replaceSubrange(
                    index.map { $0..<$0 + 1 } ?? routes.count..<routes.count, with: option == "route-rm" ? [] : [word])
            }
        }
        let prefix = Label.route.name + "."
        for key in arguments.values("route-opt-rm") { labels[prefix + key] = nil }
        for (key, value) in try arguments.pairs("route-opt") ?? [:] { labels[prefix + key] = value }
        labels[Label.route.name] = routes.joined(separator: ",")
        guard routes.isEmpty else { return labels }
        guard !arguments.flag("route-opt") else { throw arguments.usage("--route-opt needs a route") }
        return labels.filter { $0.key != Label.route.name && !$0.key.hasPrefix(bytes: prefix) }
    }
}
