import Model

extension Service {
    /// The service as the object of an alert.
    var alertObject: Alert.Object { Alert.Object("service", id: id, name: name ?? id, stack: spec.stack) }
}
