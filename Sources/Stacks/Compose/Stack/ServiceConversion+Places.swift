import Model
import Platform

extension ServiceConversion {
    /// The lines of the settings that managers name in their refusals. Read it before settings are taken.
    var placesOfFields: [SpecField: Place] {
        let service = settings.rest
        var places: [SpecField: Place] = [:]
        places[.healthcheck] = service["healthcheck"]?.place
        places[.logDriver] = service["logging"]?.place
        places[.ports] = service["ports"]?.place
        for port in service["ports"]?.list ?? [] {
            if let published = port["published"]?.text { places[.port(published)] = port.place }
        }
        for volume in service["volumes"]?.list ?? [] {
            if let target = volume["target"]?.text { places[.mount(target)] = volume.place }
        }
        for tmpfs in service["tmpfs"]?.list ?? [] {
            if let text = tmpfs.text { places[.mount(String(text.cut(byte: ":").before))] = tmpfs.place }
        }
        for constraint in service["deploy"]?["placement"]?["constraints"]?.list ?? [] {
            if let text = constraint.text { places[.constraint(text)] = constraint.place }
        }
        for (name, value) in service["deploy"]?["labels"]?.fields?.entries ?? [] { places[.label(name)] = value.place }
        return places
    }
}
