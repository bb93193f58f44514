package httpapi

import (
	"cairn/cluster/hunt/document"
	"cairn/httpapi/rest"
)

func searchAddresses(c *call, p rest.AddressQuery, _ rest.None) (*rest.Addresses, error) {
	return c.api.geocoder.Search(c.Ctx, p.Query)
}

func restMap(m *document.Map) *rest.Map {
	if m == nil {
		return nil
	}
	out := &rest.Map{Tiles: m.Tiles, PMTiles: m.PMTiles, Image: m.Image, Bounds: m.Bounds, Attribution: m.Attribution}
	for _, corner := range m.Corners {
		out.Corners = append(out.Corners, rest.Point(corner))
	}
	return out
}
