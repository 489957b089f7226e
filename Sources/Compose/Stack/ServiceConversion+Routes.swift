import Model
import Routes

extension ServiceConversion {
    /// Gives the service the labels `martlet.route*` from `labels` and from `deploy.labels`, with the names that the project's secrets and
    /// configs have in the cluster.
    func routes(of spec: inout ServiceSpec, _ files: inout StackFiles) throws(ComposeError) {
        let own = spec.taskTemplate.containerSpec?.labels ?? [:]
        var labels = own.filter { RouteLabels.isLabel($0.key) }.merging(spec.labels ?? [:]) { $1 }
        guard RouteLabels.areIn(labels) else { return }
        spec.taskTemplate.containerSpec?.labels = own.filter { !RouteLabels.isLabel($0.key) }
        for kind in [StackFile.Kind.secret, .config] {
            labels = try RouteLabels.renaming(kind == .secret ? .secret : .config, in: labels) {
                key throws(ComposeError) in
                try files.file(kind, key, at: settings.place).spec.name
            }
        }
        spec.labels = labels
    }
}
