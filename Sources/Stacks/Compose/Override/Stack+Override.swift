import Model
import RouteLabels

extension Stack {
    /// Leaves out the options that an override sets for a route which the service no longer has. Managers would refuse them.
    /// An option that the user has just added stays, so that the mistake is reported.
    ///
    /// Call it on the complete stack, because a push adds a route that the files lack.
    public mutating func dropOptionsOfFormerRoutes(setBy override: StackOverride) {
        let overridden = override.labelNames
        for (index, service) in services.enumerated() {
            let earlier = overridden[service.key, default: []].subtracting(override.addedLabels[service.key] ?? [])
            for label in RouteLabels.optionsWithoutRoute(in: service.spec.labels ?? [:]) where earlier.contains(label) {
                services[index].spec.labels?[label] = nil
                let isFromCommand = override.services(setting: ["deploy", "labels", label]).contains(service.key)
                let options = isFromCommand ? " --service \(service.key) --unset deploy.labels.\(label)" : ""
                notices.append(
                    Notice(
                        "the label \(label) no longer applies to this service, because its route is gone. "
                            + "Run 'clusterctl stack edit \(name)\(options)' to remove it from the override",
                        subject: "service \(service.key)", at: service.place(of: .label(label))))
            }
        }
    }
}
