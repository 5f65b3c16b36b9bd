package main

import (
	"fmt"
	"reflect"
	"strings"
	"time"

	apiextensions "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/intstr"
)

// filler sets every field of an object. Each value differs from the others, so that swapped fields show.
type filler struct {
	// Scalars get their zero value instead, which a pointer field must keep.
	zeros bool
	// Fields as Type.jsonName that stay unset.
	skip map[string]bool
	// The current nesting of JSON schemas, the only recursive type.
	schemas int
	count   int
}

const nestingMax = 2

func (f *filler) fill(value reflect.Value) {
	f.count++
	if special := f.special(value.Interface()); special != nil {
		value.Set(reflect.ValueOf(special))
		return
	}
	switch value.Kind() {
	case reflect.Pointer:
		value.Set(reflect.New(value.Type().Elem()))
		f.fill(value.Elem())
	case reflect.Struct:
		f.fillStruct(value)
	case reflect.Slice:
		value.Set(reflect.MakeSlice(value.Type(), 2, 2))
		f.fill(value.Index(0))
		f.fill(value.Index(1))
	case reflect.Map:
		key, item := reflect.New(value.Type().Key()).Elem(), reflect.New(value.Type().Elem()).Elem()
		key.SetString(fmt.Sprint("key-", f.count))
		f.fill(item)
		value.Set(reflect.MakeMap(value.Type()))
		value.SetMapIndex(key, item)
	default:
		if !f.zeros {
			f.fillScalar(value)
		}
	}
}

func (f *filler) fillStruct(value reflect.Value) {
	of := value.Type()
	if of == reflect.TypeFor[apiextensions.JSONSchemaProps]() {
		f.schemas++
		defer func() { f.schemas-- }()
	}
	for i := range of.NumField() {
		field := of.Field(i)
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		recurses := f.schemas >= nestingMax && strings.Contains(field.Type.String(), "JSONSchema")
		if field.IsExported() && name != "-" && !recurses && !f.skip[of.Name()+"."+name] {
			f.fill(value.Field(i))
		}
	}
}

func (f *filler) fillScalar(value reflect.Value) {
	switch value.Kind() {
	case reflect.String:
		value.SetString(fmt.Sprint("text-é-", f.count))
	case reflect.Bool:
		value.SetBool(true)
	case reflect.Int32:
		value.SetInt(int64(-f.count))
	case reflect.Int64:
		value.SetInt(1<<62 + int64(f.count))
	case reflect.Uint8:
		value.SetUint(uint64(f.count % 256))
	case reflect.Float64:
		value.SetFloat(float64(f.count) + 0.5)
	default:
		panic("cannot fill " + value.Type().String())
	}
}

// special returns a value for the types that have their own JSON encoding, and nil for others.
func (f *filler) special(of any) any {
	raw := fmt.Appendf(nil, `{"n":%d}`, 1<<62+int64(f.count))
	switch of.(type) {
	case meta.TypeMeta:
		return meta.TypeMeta{}
	case meta.Time:
		return meta.Unix(int64(f.count), 0)
	case meta.MicroTime:
		return meta.NewMicroTime(time.Unix(int64(f.count), 123456000))
	case meta.Duration:
		return meta.Duration{Duration: time.Duration(f.count) * time.Millisecond}
	case resource.Quantity:
		return resource.MustParse(fmt.Sprint(2*f.count+1, "Mi"))
	case intstr.IntOrString:
		if f.count%2 == 0 {
			return intstr.FromInt(f.count)
		}
		return intstr.FromString(fmt.Sprint(f.count, "%"))
	case meta.FieldsV1:
		var fields meta.FieldsV1
		check(fields.UnmarshalJSON([]byte(`{"f:spec":{}}`)))
		return fields
	case runtime.RawExtension:
		return runtime.RawExtension{Raw: raw}
	case apiextensions.JSON:
		return apiextensions.JSON{Raw: raw}
	case apiextensions.JSONSchemaPropsOrArray:
		return apiextensions.JSONSchemaPropsOrArray{Schema: f.schema()}
	case apiextensions.JSONSchemaPropsOrBool:
		return apiextensions.JSONSchemaPropsOrBool{Allows: true, Schema: f.schema()}
	case apiextensions.JSONSchemaPropsOrStringArray:
		return apiextensions.JSONSchemaPropsOrStringArray{Property: []string{"a", "b"}}
	}
	return nil
}

func (f *filler) schema() *apiextensions.JSONSchemaProps {
	schema := &apiextensions.JSONSchemaProps{}
	f.fill(reflect.ValueOf(schema).Elem())
	return schema
}
