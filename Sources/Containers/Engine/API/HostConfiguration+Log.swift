import DockerAPI

extension HostConfiguration.LogConfiguration {
    /// The log settings of a container; the limits are shown also if they are the default.
    init(of specification: ContainerSpecification) {
        let settings = specification.logSettings
        let shown = settings.driver == .file ? settings.limits.options : [:]
        self.init(type: settings.driver.rawValue, config: shown.merging(settings.options) { $1 })
    }

    /// Gives a container this driver.
    func apply(to specification: inout ContainerSpecification) throws(EngineError) {
        let settings: LogSettings
        do { settings = try LogSettings(driver: type, options: config ?? [:]) } catch {
            guard case .unsupported(let name) = error else { throw EngineError(.invalid, "\(error)") }
            throw EngineError(.invalid, "unknown log opt '\(name)' for \(type ?? "json-file") log driver")
        }
        _ = try LogDestination(settings)
        specification.logDriver = settings.driver.rawValue
        specification.logOptions = settings.options
    }
}
