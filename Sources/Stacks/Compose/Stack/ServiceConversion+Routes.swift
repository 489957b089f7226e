import Model
import RouteLabels

extension ServiceConversion {
    /// Chooses the ports of Traefik's routers for TCP. The spec must have its published ports.
    func entryPoints(of spec: inout ServiceSpec) { TraefikEntryPoints.addLabels(to: &spec) }

    /// Gives the service the labels `martlet.route*` from `labels` and from `deploy.labels`, with the names that the project's secrets and
    /// configs have in the cluster.
    func routes(of spec: inout ServiceSpec, _ files: inout StackFiles) throws(ComposeError) {
        RouteLabels.moveToService(in: &spec)
        guard var labels = spec.labels, RouteLabels.areIn(labels) else { return }
        for kind in [StackFile.Kind.secret, .config] {
            labels = try RouteLabels.renaming(kind == .secret ? .secret : .config, in: labels) {
                key throws(ComposeError) in
                try files.file(kind, key, at: settings.place).spec.name
            }
        }
        spec.labels = labels
    }
}
